package dev.ensemble.server.tool.diagnosis;

import dev.ensemble.server.diagnosis.api.SessionInfo;
import dev.ensemble.server.diagnosis.api.SessionPage;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.diagnosis.api.Why;
import dev.ensemble.server.text.Table;
import dev.ensemble.server.tool.common.AdminClient;
import dev.ensemble.server.tool.common.AdminCommand;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/// `ensemble why`: the timeline of a session and the likely cause of its end.
@Command(
        name = "why",
        description = {
            "Explains why a session has ended, or shows the state of an open one.",
            "Without an argument, lists the sessions that have expired recently."
        },
        mixinStandardHelpOptions = true)
public final class WhyCommand extends AdminCommand {
    private static final Pattern SESSION = Pattern.compile("0[xX].*|-?[0-9]+");

    @Parameters(
            arity = "0..1",
            paramLabel = "SESSION|ADDRESS",
            description =
                    "A session id such as 0x100000001000002a, or the IP address or host name of a"
                            + " client.")
    private @Nullable String subject;

    @Override
    public Integer call() {
        String named = subject;
        if (named == null) {
            return admin.print(
                    "/v1/sessions?state=expired&limit=20", SessionPage.class, WhyCommand::expired);
        }
        return admin.run(client -> {
            String target =
                    SESSION.matcher(named).matches()
                            ? AdminClient.target("/v1/why", "session", named)
                            : AdminClient.target("/v1/why", "address", resolve(named));
            admin.lines(client.get(target), Why.class, why -> explain(named, why))
                    .forEach(System.out::println);
        });
    }

    private static String resolve(String host) {
        try {
            return InetAddress.getByName(host).getHostAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(
                    "invalid argument '"
                            + host
                            + "': expected a session id such as 0x100000001000002a, an IP address"
                            + " or a known host name",
                    e);
        }
    }

    private static List<String> expired(SessionPage page) {
        var table =
                new Table(
                        "EXPIRED",
                        "SESSION",
                        ">MEMBER",
                        "ADDRESS",
                        "IDENTITY",
                        ">TIMEOUT",
                        ">EPHEMERALS");
        for (SessionInfo session : page.sessions()) {
            table.add(
                    Report.time(Objects.requireNonNullElse(session.endedMillis(), 0L)),
                    session.id(),
                    Report.member(session.member()),
                    session.address(),
                    session.identity(),
                    Units.duration(session.timeoutMillis()),
                    session.ephemerals());
        }
        return new Report()
                .add(table, "No session has expired since the members were started.")
                .addIf(!page.sessions().isEmpty(), "For the cause, name one of these sessions.")
                .missing(page.missing())
                .lines();
    }

    private static List<String> explain(String subject, Why why) {
        var report = new Report();
        why.sessions().forEach(each -> explain(each, report));
        return report.addIf(
                        why.sessions().isEmpty(),
                        "No member has a record of "
                                + subject
                                + ". Records are kept in memory, and reach back to "
                                + Report.time(why.recordsSinceMillis())
                                + " at most.")
                .missing(why.missing())
                .lines();
    }

    private static void explain(Why.Explanation explanation, Report report) {
        SessionInfo session = explanation.session();
        report.add(
                "S"
                        + session.client().describe().substring(1)
                        + ", timeout "
                        + Units.duration(session.timeoutMillis())
                        + ": "
                        + session.state());
        var timeline = new Table("TIME", "MEMBER", "EVENT");
        explanation
                .timeline()
                .forEach(step ->
                        timeline.add(
                                Report.time(step.timeMillis()),
                                Report.member(step.member()),
                                step.text()));
        report.add(timeline, "No events are on record.");
        var paths = new ArrayList<String>();
        explanation.ephemerals().forEach(path -> paths.add("  " + path));
        if (!paths.isEmpty()) {
            paths.addFirst(
                    session.endedMillis() == null
                            ? "Ephemeral znodes:"
                            : "Deleted ephemeral znodes:");
            int more = session.ephemerals() - explanation.ephemerals().size();
            if (more > 0) {
                paths.add("  and " + Units.number(more) + " more");
            }
        }
        report.add(paths)
                .add(
                        (session.state().equals("expired") ? "Likely cause: " : "")
                                + explanation.conclusion());
    }
}
