package dev.ensemble.operator.tool;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleZnode;

import io.fabric8.crdv2.generator.CRDGenerator;
import io.fabric8.crdv2.generator.CRDPostProcessor;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceColumnDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersion;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.CustomResource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Generates the files in `crds/` from the classes in `api`. Run it after each change there:
/// `CrdTest` fails while a file is out of date.
public final class CrdMain {
    /// Files in `crds/` and the resource that each defines.
    static final Map<String, Class<? extends CustomResource<?, ?>>> FILES =
            Map.of(
                    "ensembles.ensemble.dev-v1.yaml",
                    Ensemble.class,
                    "ensemblerecoveries.ensemble.dev-v1.yaml",
                    EnsembleRecovery.class,
                    "ensemblebackups.ensemble.dev-v1.yaml",
                    EnsembleBackup.class,
                    "ensemblebackupschedules.ensemble.dev-v1.yaml",
                    EnsembleBackupSchedule.class,
                    "ensemblemigrations.ensemble.dev-v1.yaml",
                    EnsembleMigration.class,
                    "ensembleznodes.ensemble.dev-v1.yaml",
                    EnsembleZnode.class);

    private static final List<String> COLUMNS =
            List.of(
                    "ENSEMBLE",
                    "CRON",
                    "PATH",
                    "SECRET",
                    "READY",
                    "LEADER",
                    "QUORUM",
                    "CANLOSE",
                    "VERSION",
                    "PHASE",
                    "SURVIVOR",
                    "LAG",
                    "DIGEST",
                    "PLAN",
                    "TAKEN",
                    "ZXID",
                    "FILE",
                    "COMPLETE",
                    "AGE",
                    "MESSAGE",
                    "WAITING-FOR",
                    "ENDPOINT",
                    "ENSEMBLE-ID",
                    "ZNODES",
                    "CLIENTS",
                    "WRITES/S");

    private CrdMain() {}

    /// Writes all CRDs.
    ///
    /// @param args target directories: `crds`, and the copy in the operator's chart
    public static void main(String[] args) throws IOException {
        for (String directory : args) {
            for (var file : FILES.entrySet()) {
                Files.writeString(Path.of(directory, file.getKey()), definition(file.getValue()));
            }
        }
    }

    /// Returns the CRD as YAML.
    static String definition(Class<? extends CustomResource<?, ?>> type) throws IOException {
        Path directory = Files.createTempDirectory("crd");
        try {
            int written =
                    new CRDGenerator()
                            .customResourceClasses(type)
                            .forCRDVersions("v1")
                            .withPostProcessor(new SchemaCompletion())
                            .inOutputDir(directory.toFile())
                            .generate();
            if (written != 1) {
                throw new IllegalStateException("expected one definition, got " + written);
            }
            String yaml;
            try (var files = Files.list(directory)) {
                yaml = Files.readString(files.findFirst().orElseThrow());
            }
            return "# Generated from operator/api by CrdMain.\n"
                    + yaml.substring(yaml.indexOf("apiVersion:"));
        } finally {
            try (var files = Files.list(directory)) {
                for (Path each : files.toList()) {
                    Files.delete(each);
                }
            }
            Files.delete(directory);
        }
    }

    /// Adds what Fabric8's generator cannot express: the order of columns, lists that merge by key,
    /// and size limits for maps.
    private static final class SchemaCompletion implements CRDPostProcessor {
        @Override
        public HasMetadata process(HasMetadata made, String version) {
            complete((CustomResourceDefinition) made);
            return made;
        }
    }

    private static void complete(CustomResourceDefinition crd) {
        for (CustomResourceDefinitionVersion each : crd.getSpec().getVersions()) {
            List<CustomResourceColumnDefinition> columns =
                    new ArrayList<>(each.getAdditionalPrinterColumns());
            columns.forEach(CrdMain::removeDefaults);
            columns.sort((a, b) -> COLUMNS.indexOf(a.getName()) - COLUMNS.indexOf(b.getName()));
            each.setAdditionalPrinterColumns(columns);
            JSONSchemaProps root = each.getSchema().getOpenAPIV3Schema();
            removeDefaults(root);
            describeStatus(property(root, "status"));
            if (crd.getSpec().getNames().getKind().equals("EnsembleBackup")) {
                root.setDescription(
                        "One backup of an Ensemble, taken once when this resource is created."
                                + " Deleting the resource keeps the backup file.");
                property(root, "spec")
                        .setDescription("The Ensemble to back up, and the destination. Immutable.");
                property(root, "status").setDescription("Progress and result of the backup.");
                root.setRequired(List.of("spec"));
                removeDuplicateRules(root);
                continue;
            }
            if (crd.getSpec().getNames().getKind().equals("EnsembleBackupSchedule")) {
                root.setDescription(
                        "Takes backups of an Ensemble at scheduled times, each as an"
                            + " EnsembleBackup. Deleting the schedule deletes these resources and"
                            + " keeps the backup files.");
                property(root, "spec")
                        .setDescription(
                                "The Ensemble to back up, the times, the destination, and how many"
                                        + " backups to keep.");
                property(root, "status").setDescription("Last and next backups of the schedule.");
                root.setRequired(List.of("spec"));
                removeDuplicateRules(root);
                continue;
            }
            if (crd.getSpec().getNames().getKind().equals("EnsembleRecovery")) {
                root.setDescription(
                        "Recovers an Ensemble from permanent quorum loss, using one"
                                + " member's data, or restores a backup in place. The"
                                + " operator's plan needs manual approval.");
                property(root, "spec")
                        .setDescription(
                                "The Ensemble to recover, and the approval of the operator's"
                                        + " plan.");
                property(root, "status").setDescription("Plan and progress of the recovery.");
                root.setRequired(List.of("spec"));
                removeDuplicateRules(root);
                continue;
            }
            if (crd.getSpec().getNames().getKind().equals("EnsembleMigration")) {
                root.setDescription(
                        "Mirrors a running ZooKeeper ensemble into a new Ensemble,"
                                + " which replaces it once the operator's plan is approved."
                                + " Deleting the resource before the cutover stops the mirror.");
                property(root, "spec")
                        .setDescription(
                                "The Ensemble, the ZooKeeper servers, and the approval of the"
                                        + " operator's plan.");
                property(root, "status").setDescription("Plan and progress of the migration.");
                root.setRequired(List.of("spec"));
                limitItems(property(property(property(root, "spec"), "from"), "servers"), 270);
                removeDuplicateRules(root);
                continue;
            }
            if (crd.getSpec().getNames().getKind().equals("EnsembleZnode")) {
                root.setDescription(
                        "A znode of an Ensemble for one application, with a password in a Secret,"
                                + " ACLs and a quota.");
                property(root, "spec")
                        .setDescription(
                                "The Ensemble, the path of the znode, its quota, and what"
                                        + " happens to the data on deletion.");
                property(root, "status").setDescription("Where the application finds its znode.");
                root.setRequired(List.of("spec"));
                removeDuplicateRules(root);
                continue;
            }
            root.setDescription(
                    "A replicated coordination service that speaks ZooKeeper's client protocol.");
            JSONSchemaProps spec = property(root, "spec");
            // The API server checks the CEL rules against this default before it fills in nested
            // defaults.
            spec.setDefault(
                    JsonNodeFactory.instance
                            .objectNode()
                            .put("replicas", EnsembleSpec.defaults().replicas())
                            .put("firstMyid", EnsembleSpec.defaults().firstMyid()));
            JSONSchemaProps config = property(spec, "config");
            config.setMaxProperties(128L);
            config.setMaxItems(null);
            config.getAdditionalProperties().getSchema().setMaxLength(1024L);
            limitItems(property(property(spec, "jvm"), "options"), 256);
            limitItems(property(property(spec, "image"), "pullSecrets"), 253);
            JSONSchemaProps external = property(property(spec, "listeners"), "external");
            limitItems(property(external, "sourceRanges"), 64);
            property(external, "annotations").setMaxProperties(64L);
            property(property(external, "perMember"), "annotations").setMaxProperties(64L);
            property(property(spec, "inheritedMetadata"), "labels").setMaxProperties(64L);
            property(property(spec, "inheritedMetadata"), "annotations").setMaxProperties(64L);
            JSONSchemaProps clientTls = property(property(spec, "tls"), "client");
            limitItems(property(clientTls, "dnsNames"), 253);
            limitItems(property(clientTls, "ipAddresses"), 45);
            JSONSchemaProps template = property(spec, "podTemplate");
            for (String map : List.of("labels", "annotations")) {
                JSONSchemaProps values = property(property(template, "metadata"), map);
                values.setMaxProperties(64L);
                values.setMaxItems(null);
            }
            JSONSchemaProps pod = property(template, "spec");
            property(pod, "nodeSelector").setMaxProperties(64L);
            property(pod, "nodeSelector").setMaxItems(null);
            allowAnyFields(property(pod, "resources"));
            allowAnyFields(property(spec, "resources"));
            allowAnyFields(property(pod, "affinity"));
            allowAnyFields(property(pod, "tolerations").getItems().getSchema());
            JSONSchemaProps network = property(spec, "networkPolicy");
            allowAnyFields(property(network, "clientsFrom").getItems().getSchema());
            JSONSchemaProps status = property(root, "status");
            status.setDescription(
                    "Observed state of the ensemble, as of the operator's last"
                            + " reconciliation.");
            spec.setDescription("Desired state of the ensemble.");
            property(status, "conditions").setDescription("Conditions, by type.");
            mergeByKey(property(status, "conditions"), "type");
            mergeByKey(property(status, "members"), "myid");
            describeConditions(property(status, "conditions").getItems().getSchema());
            removeDuplicateRules(root);
        }
    }

    /// Fields of a status that hold a time. Times in a spec have only a pattern: with a format, a
    /// stored date that does not exist, such as February 30, would make the whole object invalid.
    private static final Set<String> TIMES =
            Set.of(
                    "at",
                    "bootstrapped",
                    "completedAt",
                    "lastCompleteTime",
                    "lastScheduled",
                    "lastTransitionTime",
                    "notAfter",
                    "since",
                    "startedAt",
                    "time");

    /// Declares times as timestamps, and conditions as a map by type, so that each writer owns its
    /// own entries.
    private static void describeStatus(JSONSchemaProps status) {
        // Without it, Flux and `helm --wait` count a resource as ready before the operator has seen
        // it.
        status.setDefault(JsonNodeFactory.instance.objectNode().put("observedGeneration", -1));
        JSONSchemaProps conditions = property(status, "conditions");
        conditions.setXKubernetesListType("map");
        conditions.setXKubernetesListMapKeys(List.of("type"));
        declareTimes(status);
    }

    private static void declareTimes(JSONSchemaProps schema) {
        if (schema.getProperties() != null) {
            schema.getProperties()
                    .forEach((name, property) -> {
                        if (TIMES.contains(name)) {
                            property.setFormat("date-time");
                        }
                        declareTimes(property);
                    });
        }
        if (schema.getItems() != null && schema.getItems().getSchema() != null) {
            declareTimes(schema.getItems().getSchema());
        }
    }

    /// Removes values that the API server drops when it stores a CRD. Otherwise the stored object
    /// always differs from the applied one, and Argo CD keeps reapplying it.
    private static void removeDefaults(CustomResourceColumnDefinition column) {
        if (Integer.valueOf(0).equals(column.getPriority())) {
            column.setPriority(null);
        }
    }

    private static void removeDefaults(JSONSchemaProps schema) {
        if (schema.getDefault() != null && schema.getDefault().isNull()) {
            schema.setDefault(null);
        }
        if (schema.getProperties() != null) {
            schema.getProperties().values().forEach(CrdMain::removeDefaults);
        }
        if (schema.getItems() != null && schema.getItems().getSchema() != null) {
            removeDefaults(schema.getItems().getSchema());
        }
    }

    private static JSONSchemaProps property(JSONSchemaProps parent, String name) {
        JSONSchemaProps child = parent.getProperties().get(name);
        if (child == null) {
            throw new IllegalStateException("no property " + name);
        }
        return child;
    }

    private static void limitItems(JSONSchemaProps list, long characters) {
        list.getItems().getSchema().setMaxLength(characters);
    }

    private static void allowAnyFields(JSONSchemaProps object) {
        object.setType("object");
        object.setAdditionalProperties(null);
        object.setProperties(null);
        object.setXKubernetesPreserveUnknownFields(true);
    }

    private static void mergeByKey(JSONSchemaProps list, String key) {
        list.setXKubernetesListType("map");
        list.setXKubernetesListMapKeys(List.of(key));
        list.getItems().getSchema().setRequired(List.of(key));
    }

    private static void describeConditions(JSONSchemaProps condition) {
        condition.setDescription("A condition.");
        property(condition, "type").setDescription("Type of the condition.");
        condition.setRequired(List.of("lastTransitionTime", "message", "reason", "status", "type"));
        JSONSchemaProps status = property(condition, "status");
        status.setDescription("True, False or Unknown.");
        status.setEnum(
                Stream.of("False", "True", "Unknown")
                        .<JsonNode>map(JsonNodeFactory.instance::textNode)
                        .toList());
        property(condition, "reason").setDescription("Machine-readable reason for the status.");
        property(condition, "message").setDescription("Human-readable explanation.");
        property(condition, "lastTransitionTime").setDescription("When the status last changed.");
        property(condition, "observedGeneration")
                .setDescription("Generation of the spec that the condition refers to.");
    }

    /// Removes duplicate rules: the generator finds a record's annotation on the field and on the
    /// accessor.
    private static void removeDuplicateRules(JSONSchemaProps schema) {
        if (schema.getXKubernetesValidations() != null) {
            schema.setXKubernetesValidations(
                    new ArrayList<>(new LinkedHashSet<>(schema.getXKubernetesValidations())));
        }
        if (schema.getProperties() != null) {
            schema.getProperties().values().forEach(CrdMain::removeDuplicateRules);
        }
        if (schema.getItems() != null && schema.getItems().getSchema() != null) {
            removeDuplicateRules(schema.getItems().getSchema());
        }
    }
}
