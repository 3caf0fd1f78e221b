package dev.ensemble.cli.kubectl;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.tool.Release;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// `kubectl ensemble report`: writes an Ensemble's objects, events, member statuses and logs into a
/// zip file. It never reads a Secret, and passes everything else through [Redaction].
///
/// Objects are read as plain JSON, so that fields which this version does not know are included.
final class ReportCommand {
    private static final YAMLMapper YAML =
            YAMLMapper.builder().enable(YAMLGenerator.Feature.LITERAL_BLOCK_STYLE).build();

    private static final String CUSTOM = "/apis/ensemble.dev/v1alpha1";
    private static final Kind ENSEMBLES = new Kind(CUSTOM, "ensembles");
    private static final Kind PODS = new Kind("/api/v1", "pods");
    private static final Kind EVENTS = new Kind("/api/v1", "events");

    /// Kinds whose spec names their Ensemble.
    private static final List<Kind> REFERRING =
            List.of(
                    new Kind(CUSTOM, "ensemblebackups"),
                    new Kind(CUSTOM, "ensemblebackupschedules"),
                    new Kind(CUSTOM, "ensemblemigrations"),
                    new Kind(CUSTOM, "ensemblerecoveries"),
                    new Kind(CUSTOM, "ensembleznodes"));

    /// Kinds that the operator creates with the Ensemble's labels, besides pods.
    private static final List<Kind> GENERATED =
            List.of(
                    new Kind("/api/v1", "configmaps"),
                    new Kind("/api/v1", "persistentvolumeclaims"),
                    new Kind("/api/v1", "services"),
                    new Kind("/apis/apps/v1", "statefulsets"),
                    new Kind("/apis/batch/v1", "jobs"),
                    new Kind("/apis/networking.k8s.io/v1", "networkpolicies"),
                    new Kind("/apis/policy/v1", "poddisruptionbudgets"));

    private record Kind(String api, String plural) {
        String path(String namespace) {
            return api + "/namespaces/" + encoded(namespace) + "/" + plural;
        }
    }

    /// @param logLines number of lines to include from the end of each log
    record Scope(String namespace, String ensemble, String operatorNamespace, int logLines) {}

    private final KubernetesClient client;
    private final Scope scope;
    private final ZipOutputStream zip;
    private final List<String> gaps = new ArrayList<>();

    /// Names of the objects in the report, whose events belong in it too.
    private final Set<String> names = new HashSet<>();

    private ReportCommand(KubernetesClient client, Scope scope, ZipOutputStream zip) {
        this.client = client;
        this.scope = scope;
        this.zip = zip;
    }

    /// Writes the report. The file appears only when it is complete, and only its owner can read
    /// it.
    ///
    /// @return what could not be read, for example for lack of permissions
    static List<String> write(KubernetesClient client, Scope scope, Path file) {
        try {
            if (Files.exists(file)) {
                throw new FileAlreadyExistsException(file.toString());
            }
            Path partial = Files.createTempFile(file.toAbsolutePath().getParent(), ".report", null);
            partial.toFile().deleteOnExit();
            List<String> gaps;
            try (var zip = new ZipOutputStream(Files.newOutputStream(partial))) {
                gaps = new ReportCommand(client, scope, zip).collect();
            }
            Files.move(partial, file);
            return gaps;
        } catch (FileAlreadyExistsException _) {
            throw new CommandFailure(file + " already exists; choose another file with --output");
        } catch (IOException e) {
            throw new CommandFailure("cannot write " + file, e);
        }
    }

    private List<String> collect() throws IOException {
        String namespace = scope.namespace();
        String ofEnsemble = labelled("app.kubernetes.io/instance=" + scope.ensemble());
        add("objects/", ENSEMBLES, namespace, "", each -> name(each).equals(scope.ensemble()));
        for (Kind kind : REFERRING) {
            add("objects/", kind, namespace, "", this::refersToEnsemble);
        }
        for (Kind kind : GENERATED) {
            add("objects/", kind, namespace, ofEnsemble, ReportCommand::isOurs);
        }
        for (JsonNode pod : add("objects/", PODS, namespace, ofEnsemble, ReportCommand::isOurs)) {
            addLogs("logs/", namespace, pod);
            addMemberStatus(pod);
        }
        add(
                "",
                EVENTS,
                namespace,
                "",
                each -> names.contains(each.at("/involvedObject/name").asText()));
        String ofOperator = labelled("app.kubernetes.io/name=ensemble-operator");
        for (JsonNode pod :
                add("operator/", PODS, scope.operatorNamespace(), ofOperator, _ -> true)) {
            addLogs("operator/logs/", scope.operatorNamespace(), pod);
        }
        addText("kubernetes-version.json", "/version");
        put("plugin-version.txt", Release.current().version() + "\n");
        if (!gaps.isEmpty()) {
            put("missing.txt", String.join("\n", gaps) + "\n");
        }
        return gaps;
    }

    /// Adds the objects of one kind that pass the filter as one file, and returns them.
    private List<JsonNode> add(
            String directory, Kind kind, String namespace, String query, Predicate<JsonNode> filter)
            throws IOException {
        JsonNode list =
                client.getKubernetesSerialization()
                        .unmarshal(read(kind.path(namespace) + query).orElse("{}"), JsonNode.class);
        List<JsonNode> objects =
                list.path("items").valueStream().filter(filter).map(Redaction::ofObject).toList();
        objects.forEach(each -> names.add(name(each)));
        if (!objects.isEmpty()) {
            put(directory + kind.plural() + ".yaml", YAML.writeValueAsString(objects));
        }
        return objects;
    }

    private void addLogs(String directory, String namespace, JsonNode pod) throws IOException {
        for (String list : List.of("initContainerStatuses", "containerStatuses")) {
            for (JsonNode status : pod.path("status").path(list)) {
                String container = status.path("name").asText();
                String file = directory + name(pod) + "/" + container;
                String path =
                        "%s/%s/log?container=%s&tailLines=%s"
                                .formatted(
                                        PODS.path(namespace),
                                        name(pod),
                                        container,
                                        scope.logLines());
                addText(file + ".log", path);
                if (status.path("restartCount").asInt() > 0) {
                    addText(file + ".previous.log", path + "&previous=true");
                }
            }
        }
    }

    private void addMemberStatus(JsonNode pod) throws IOException {
        if (application(pod).equals("ensemble")
                && pod.at("/status/phase").asText().equals("Running")) {
            addText(
                    "members/" + name(pod) + ".json",
                    "%s/%s:%s/proxy/v1/status"
                            .formatted(PODS.path(scope.namespace()), name(pod), Labels.ADMIN_PORT));
        }
    }

    private void addText(String file, String path) throws IOException {
        Optional<String> text = read(path);
        if (text.isPresent()) {
            put(file, Redaction.ofText(text.get()));
        }
    }

    /// Returns the API server's response. A report is needed most when things are failing, so an
    /// error only leaves a gap.
    private Optional<String> read(String path) {
        try {
            String reply = client.raw(path);
            if (reply == null) {
                gaps.add(path + ": not found");
            }
            return Optional.ofNullable(reply);
        } catch (KubernetesClientException e) {
            gaps.add(path + ": " + KubeOptions.failure("rejected", e).getMessage());
            return Optional.empty();
        }
    }

    private void put(String file, String text) throws IOException {
        zip.putNextEntry(new ZipEntry(scope.ensemble() + "/" + file));
        zip.write(text.getBytes(UTF_8));
    }

    private boolean refersToEnsemble(JsonNode object) {
        JsonNode spec = object.path("spec");
        return spec.at("/ensembleRef/name")
                .asText(spec.path("ensemble").asText())
                .equals(scope.ensemble());
    }

    /// An application's Helm release may have the same `instance` label as its Ensemble.
    private static boolean isOurs(JsonNode object) {
        return application(object).matches("ensemble(-.*)?");
    }

    private static String application(JsonNode object) {
        return object.at("/metadata/labels").path("app.kubernetes.io/name").asText();
    }

    private static String name(JsonNode object) {
        return object.at("/metadata/name").asText();
    }

    private static String labelled(String selector) {
        return "?labelSelector=" + encoded(selector);
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8);
    }
}
