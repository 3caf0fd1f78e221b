package dev.ensemble.server.config;

import dev.ensemble.server.files.TextFile;
import dev.ensemble.server.model.GroupLines;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.QuorumGroups;

import org.jspecify.annotations.Nullable;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Reads the members of the ensemble (`server.N`, `group.N`, `weight.N`), the id of this member,
/// and the keys that control how an ensemble forms and changes.
final class MembershipConfig {
    /// Characters that occur in the placeholders of guides and templates, but never in a host name.
    private static final Pattern PLACEHOLDER = Pattern.compile("[<>{}$\\s]");

    private static final ValidValues.IntRange MYID =
            new ValidValues.IntRange(1, QuorumConfig.MAX_MYID, "");

    private final ConfigValues values;
    private final SortedMap<Integer, QuorumConfig.Server> members;
    private final QuorumGroups groups;
    private final boolean standalone;

    private final int myid;
    private final boolean hasProvisionalHost;

    private MembershipConfig(
            ConfigValues values,
            SortedMap<Integer, QuorumConfig.Server> members,
            QuorumGroups groups,
            boolean standalone,
            int myid,
            boolean hasProvisionalHost) {
        this.values = values;
        this.members = members;
        this.groups = groups;
        this.standalone = standalone;
        this.myid = myid;
        this.hasProvisionalHost = hasProvisionalHost;
    }

    interface MyidSource {
        int among(SortedMap<Integer, QuorumConfig.Server> members) throws InvalidConfig;
    }

    /// Reads the members and finds this one among them.
    ///
    /// @param source the values of the file that declares the members
    static MembershipConfig read(ConfigValues values, ConfigValues source, MyidSource id)
            throws InvalidConfig {
        SortedMap<Integer, QuorumConfig.Server> members = members(values, source);
        QuorumGroups groups = groups(source, members.values());
        boolean standalone = isStandalone(values, members, groups);
        int myid = id.among(members);
        boolean replaced = replaceWildcardAddress(members, myid);
        return new MembershipConfig(values, members, groups, standalone, myid, replaced);
    }

    /// Returns the text of the `dynamicConfigFile`; null if that key is not set.
    static @Nullable String dynamicText(ConfigValues values) throws InvalidConfig {
        Path dynamic = values.path("dynamicConfigFile");
        return dynamic == null ? null : ConfigParser.read(dynamic, "the dynamicConfigFile");
    }

    /// Returns the values of the file that declares the members.
    static ConfigValues source(ConfigValues values, @Nullable String dynamicText)
            throws InvalidConfig {
        Path dynamic = values.path("dynamicConfigFile");
        if (dynamic == null || dynamicText == null) {
            return values;
        }
        for (String prefix : List.of("server.", "group.", "weight.")) {
            if (!values.withPrefix(prefix).isEmpty()) {
                throw new InvalidConfig(
                        prefix
                                + values.withPrefix(prefix).firstKey()
                                + " must be in the file that dynamicConfigFile names, "
                                + dynamic);
            }
        }
        var source = new ConfigValues(ConfigText.parse(dynamic, dynamicText));
        source.warnings().forEach(values::warn);
        if (source.withPrefix("server.").isEmpty()) {
            throw new InvalidConfig(
                    "the dynamicConfigFile "
                            + dynamic
                            + " has no server.N=...: write the members into it, or remove"
                            + " the key for a standalone server");
        }
        return source;
    }

    int myid() {
        return myid;
    }

    /// Returns whether this server has no peer port.
    boolean isStandalone() {
        return standalone;
    }

    /// Returns this member's own `server.N` line; null if the file declares no members.
    QuorumConfig.@Nullable Server self() {
        return members.get(myid);
    }

    /// Returns the host for `_HOST` in a Kerberos principal, or null if the file gives none.
    @Nullable String principalHost() {
        QuorumConfig.Server self = self();
        return self == null
                        || OwnAddress.isWildcard(self.host())
                        || (hasProvisionalHost && OwnAddress.isLiteral(self.host()))
                ? null
                : self.host();
    }

    static SortedMap<Integer, QuorumConfig.Server> members(ConfigValues values, ConfigValues source)
            throws InvalidConfig {
        var members = new TreeMap<Integer, QuorumConfig.Server>();
        for (Map.Entry<String, String> line : source.withPrefix("server.").entrySet()) {
            QuorumConfig.Server member = member(line.getKey(), line.getValue());
            if (!member.moreAddresses().isEmpty() && !values.isOn("multiAddress.enabled")) {
                throw new InvalidConfig(
                        "server."
                                + member.myid()
                                + " has several addresses: that needs multiAddress.enabled=true");
            }
            if (members.put(member.myid(), member) != null) {
                throw new InvalidConfig("server." + member.myid() + " is given twice: remove one");
            }
        }
        return members;
    }

    /// Replaces `0.0.0.0` in the member's own line, which is only a listen address, with a
    /// provisional host if one can be found.
    ///
    /// @return whether the line has such an address
    private static boolean replaceWildcardAddress(
            SortedMap<Integer, QuorumConfig.Server> members, int myid) {
        QuorumConfig.Server self = members.get(myid);
        if (self == null || members.size() == 1 || !OwnAddress.isWildcard(self.host())) {
            return false;
        }
        String host =
                OwnAddress.find(members.values().stream().map(QuorumConfig.Server::host).toList());
        if (host != null) {
            members.put(myid, self.withHost(host));
        }
        return true;
    }

    private static QuorumGroups groups(ConfigValues source, Collection<QuorumConfig.Server> members)
            throws InvalidConfig {
        var lines = new GroupLines();
        try {
            for (String prefix : List.of("group.", "weight.")) {
                for (Map.Entry<String, String> line : source.withPrefix(prefix).entrySet()) {
                    lines.add(prefix + line.getKey(), line.getValue());
                }
            }
            return lines.toGroups(members);
        } catch (IllegalArgumentException e) {
            throw new InvalidConfig(e.getMessage() + "");
        }
    }

    private static QuorumConfig.Server member(String id, String line) throws InvalidConfig {
        QuorumConfig.Server member;
        try {
            member = MemberLine.parse(id, line);
        } catch (IllegalArgumentException e) {
            boolean isOfZooKeeper = id.equals("0") || id.equals("255");
            throw new InvalidConfig(
                    e.getMessage()
                            + (isOfZooKeeper
                                    ? "; give it a free id here, in the files of the others and in"
                                            + " its file myid"
                                    : InvalidConfig.commentHint(line)));
        }
        for (QuorumConfig.Server.Address address : member.addresses()) {
            if (PLACEHOLDER.matcher(address.host()).find()) {
                throw InvalidConfig.of(
                        "server." + id,
                        line,
                        "placeholders are not expanded; "
                                + address.host()
                                + " must be the host's name or IP address");
            }
        }
        return member;
    }

    private static boolean isStandalone(
            ConfigValues values, Map<Integer, QuorumConfig.Server> members, QuorumGroups groups)
            throws InvalidConfig {
        boolean enabled = values.isOn("standaloneEnabled");
        long voters =
                members.values().stream()
                        .filter(member -> member.role() == QuorumConfig.Role.PARTICIPANT)
                        .count();
        if (!members.isEmpty() && voters == 0) {
            throw new InvalidConfig(
                    "server.* declares observers only: at least one member must be a participant");
        }
        if (voters == 2) {
            values.warn(
                    "server.* declares two participants: no failure is tolerated; three would"
                            + " tolerate one");
        } else if (voters > 0 && voters % 2 == 0 && !groups.areDefined()) {
            values.warn(
                    "server.* declares "
                            + voters
                            + " participants: an odd number is as safe with one less");
        }
        return members.isEmpty() || (members.size() == 1 && enabled);
    }

    /// @param given from the command line; if empty, it is read from the file `myid` in the data
    ///   directory
    static int myid(Path dataDir, OptionalInt given, Map<Integer, QuorumConfig.Server> members)
            throws InvalidConfig {
        Path myidFile = dataDir.resolve("myid");
        int myid;
        if (given.isPresent()) {
            myid = ConfigValues.number("myid", "" + given.getAsInt(), "" + given.getAsInt(), MYID);
        } else if (!Files.notExists(
                myidFile)) { // If its existence is unknown, the read reports the cause.
            myid = myid(myidFile, ConfigParser.read(myidFile, "the file"));
        } else if (members.isEmpty()) {
            myid = 1;
        } else {
            throw new InvalidConfig(
                    "myid is not set: give --myid, or the file "
                            + myidFile
                            + " with one of "
                            + members.keySet());
        }
        if (!members.isEmpty() && !members.containsKey(myid)) {
            throw new InvalidConfig(
                    "myid=" + myid + " is invalid: server.* declares " + members.keySet());
        }
        return myid;
    }

    Config.Membership membership() throws InvalidConfig {
        if (!values.textOrDefault("electionAlg").equals("3")) {
            throw InvalidConfig.of(
                    "electionAlg",
                    values.textOrDefault("electionAlg"),
                    "this server has only one election algorithm; remove the line");
        }
        String id = values.text("ensembleId", "");
        if (!id.matches("[A-Za-z0-9._-]{0,253}")) {
            throw InvalidConfig.of(
                    "ensembleId",
                    id,
                    "it must be up to 253 letters, digits, dots, hyphens and underscores");
        }
        String bootstrap = values.word("bootstrap");
        return new Config.Membership(
                QuorumConfig.declared(id, declaredMembers())
                        .with(standalone ? QuorumGroups.NONE : groups),
                standalone,
                Config.Bootstrap.valueOf(bootstrap.toUpperCase(Locale.ROOT)),
                values.isOn("reconfigEnabled"),
                values.isOn("quorumListenOnAllIPs") || hasProvisionalHost,
                standalone ? 0 : values.isOn("standaloneEnabled") ? 2 : 1,
                values.isOn("multiAddress.enabled"),
                values.isOn("failoverWarmup"),
                values.number("preferredLeader"),
                hasProvisionalHost ? myid : 0);
    }

    /// Returns the members that the file declares, or this one if it declares none.
    private Collection<QuorumConfig.Server> declaredMembers() {
        return members.isEmpty()
                ? List.of(
                        new QuorumConfig.Server(
                                myid, "127.0.0.1", 0, 0, QuorumConfig.Role.PARTICIPANT, null, 0))
                : members.values();
    }

    /// Warns if `peerType` contradicts this member's own line, which takes precedence.
    void checkPeerType() throws InvalidConfig {
        String type = values.word("peerType");
        QuorumConfig.Server self = self();
        String role = (self == null ? QuorumConfig.Role.PARTICIPANT : self.role()).text();
        if (values.has("peerType") && !role.equals(type)) {
            values.warn(
                    "peerType=" + type + " has no effect: server." + myid + " specifies " + role);
        }
    }

    /// Returns the id in the first line of the file `myid`. ZooKeeper ignores further lines too.
    private static int myid(Path file, String text) throws InvalidConfig {
        String content = TextFile.strip(TextFile.strip(text).lines().findFirst().orElse(""));
        return ConfigValues.number(file.toString(), content, content, MYID);
    }
}
