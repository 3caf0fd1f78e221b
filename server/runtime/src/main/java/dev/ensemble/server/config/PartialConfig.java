package dev.ensemble.server.config;

import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;

/// A member's configuration file as a tool reads it. Each method validates only the keys that it
/// needs, and looks for the member's id only if the result depends on it: a member started with
/// `--myid` has no `myid` file.
public final class PartialConfig {
    final ConfigValues values;
    private final OptionalInt givenMyid;

    private PartialConfig(ConfigValues values, OptionalInt givenMyid) {
        this.values = values;
        this.givenMyid = givenMyid;
    }

    /// @param options system properties that are treated as keys, as for the member itself
    public static PartialConfig read(Path file, OptionalInt myid, Map<String, String> options)
            throws InvalidConfig {
        ConfigText text = ConfigText.parse(file, ConfigParser.read(file, "the configuration"));
        return new PartialConfig(ConfigParser.withOptions(new ConfigValues(text), options), myid);
    }

    public Path dataDir() throws InvalidConfig {
        return ConfigParser.dataDir(values);
    }

    /// Returns the admin port; null if it is disabled or accepts only HTTPS.
    public @Nullable Endpoint plaintextAdminPort() throws InvalidConfig {
        Config.Admin admin = ConfigParser.admin(values);
        return admin.enabled() && !values.isOn("admin.forceHttps") ? admin.endpoint() : null;
    }

    /// Returns the plaintext client port; null if there is none.
    public @Nullable Endpoint clientPort() throws InvalidConfig {
        SortedMap<Integer, QuorumConfig.Server> members =
                MembershipConfig.members(values, source());
        var distinct = new HashSet<@Nullable String>();
        members.values().forEach(member -> distinct.add(member.client()));
        return new ClientConfig(values)
                .endpoint(members.get(distinct.size() > 1 ? myid(members) : any(members)));
    }

    public Config.Membership membership() throws InvalidConfig {
        return MembershipConfig.read(values, source(), this::reader).membership();
    }

    /// Which member reads the file matters only if a line has 0.0.0.0. A known id is checked
    /// anyway, because a file without the member's own line is probably incomplete.
    private int reader(SortedMap<Integer, QuorumConfig.Server> members) throws InvalidConfig {
        boolean hasWildcard =
                members.values().stream().anyMatch(member -> OwnAddress.isWildcard(member.host()));
        return hasWildcard || isMyidKnown() ? myid(members) : any(members);
    }

    private boolean isMyidKnown() throws InvalidConfig {
        return givenMyid.isPresent() || Files.isReadable(dataDir().resolve("myid"));
    }

    int myid() throws InvalidConfig {
        return myid(MembershipConfig.members(values, source()));
    }

    /// Without `--myid` or a readable `myid` file, picks the only member whose host is this
    /// machine.
    private int myid(SortedMap<Integer, QuorumConfig.Server> members) throws InvalidConfig {
        if (!isMyidKnown()) {
            List<QuorumConfig.Server> local =
                    members.values().stream()
                            .filter(member ->
                                    OwnAddress.resolvesToThisHost(
                                            member.host(), InetAddress::getByName))
                            .toList();
            if (local.size() == 1) {
                return local.getFirst().myid();
            }
        }
        return MembershipConfig.myid(dataDir(), givenMyid, members);
    }

    private static int any(SortedMap<Integer, QuorumConfig.Server> members) {
        return members.isEmpty() ? 1 : members.firstKey();
    }

    private ConfigValues source() throws InvalidConfig {
        return MembershipConfig.source(values, MembershipConfig.dynamicText(values));
    }
}
