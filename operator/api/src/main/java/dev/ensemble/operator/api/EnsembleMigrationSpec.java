package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Spec of an [EnsembleMigration].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("The Ensemble, the ZooKeeper servers, and the approved plan.")
@ValidationRule(
        value = "self.ensembleRef == oldSelf.ensembleRef && self.from == oldSelf.from",
        message =
                "spec.ensembleRef and spec.from cannot be changed: delete this EnsembleMigration"
                        + " and create another one")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleMigrationSpec(
        @JsonPropertyDescription(
                        "The Ensemble, in the same namespace. It must have been created with"
                                + " bootstrap.fromMigration. Cannot be changed.")
                @Required
                LocalEnsembleRef ensembleRef,
        @JsonPropertyDescription("The ZooKeeper servers. Cannot be changed.") @Required From from,
        @JsonPropertyDescription(
                        "Approves a plan. Valid: the value of status.plan, after reading"
                            + " status.message. Until then nothing changes for ZooKeeper. Default:"
                            + " nothing is approved.")
                @Pattern("^([0-9a-f]{12})?$")
                @Nullable String approvedPlan) {
    static final String ONE_SOURCE = "has(self.servers) != has(self.statefulSet)";
    static final String ONE_SOURCE_MESSAGE = "spec.from must have either servers or statefulSet";

    static final String ADDRESSES =
            "self.all(s, s.matches('^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|[[][0-9A-Fa-f:.]+[]])"
                    + ":[0-9]{1,5}:[0-9]{1,5}$'))";
    static final String ADDRESSES_MESSAGE =
            "each of spec.from.servers must be HOST:QUORUMPORT:CLIENTPORT, such as"
                    + " zk-0.zk-headless:2888:2181";

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription(
            "A ZooKeeper ensemble of at least two servers, 3.4 to 3.9. Exactly one of servers and"
                    + " statefulSet must be set.")
    @ValidationRule(value = ONE_SOURCE, message = ONE_SOURCE_MESSAGE)
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record From(
            @JsonPropertyDescription(
                            "All its servers, as HOST:QUORUMPORT:CLIENTPORT, such as"
                                    + " zk-0.zk-headless:2888:2181.")
                    @Size(min = 2, max = 32)
                    @ValidationRule(value = ADDRESSES, message = ADDRESSES_MESSAGE)
                    @Nullable List<String> servers,
            @JsonPropertyDescription(
                            "Name of the StatefulSet that runs all its servers, in the same"
                                    + " namespace, with the ports 2888 for servers and 2181 for"
                                    + " clients.")
                    @Size(min = 1, max = 253)
                    @Pattern("^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
                    @Nullable String statefulSet,
            @JsonPropertyDescription(
                            "Key and certificates for ZooKeeper servers that use TLS among each"
                                    + " other (sslQuorum=true). Default: plaintext.")
                    @Nullable QuorumTls tls,
            @JsonPropertyDescription(
                            "Login for ZooKeeper servers that use SASL among each other"
                                    + " (quorum.auth.enableSasl=true). Default: none.")
                    @Nullable QuorumSasl sasl) {
        public From {
            servers = servers == null ? null : List.copyOf(servers);
        }

        /// Creates a source whose servers do not use quorum SASL.
        public From(
                @Nullable List<String> servers,
                @Nullable String statefulSet,
                @Nullable QuorumTls tls) {
            this(servers, statefulSet, tls, null);
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription(
            "How the Ensemble logs in to ZooKeeper's leader, by Kerberos or DIGEST-MD5.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record QuorumSasl(
            @JsonPropertyDescription(
                            "Secret in the same namespace, mounted at /etc/zookeeper-sasl/SECRET."
                                    + " Its key jaas.conf is a JAAS file with the section"
                                    + " QuorumLearner. For Kerberos it also has the keytab, and"
                                    + " krb5.conf unless the Ensemble has spec.auth.kerberos.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern(QuorumTls.NAME)
                    String secretName,
            @JsonPropertyDescription(
                            "ZooKeeper's quorum.auth.kerberos.servicePrincipal, such as"
                                    + " zkquorum/_HOST, where _HOST is a server's host as this"
                                    + " resource names it. Required for Kerberos.")
                    @Size(max = 512)
                    @Pattern("^[-._A-Za-z0-9]+/[-._A-Za-z0-9]+(@[-._A-Za-z0-9]+)?$")
                    @Nullable String servicePrincipal) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription(
            "Files with which the Ensemble connects to the ZooKeeper servers: PEM, as cert-manager"
                + " writes it, or JKS or PKCS #12. The file name extension determines the format.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record QuorumTls(
            @JsonPropertyDescription(
                            "Secret in the same namespace with the files. ZooKeeper must"
                                    + " accept the certificate: it must be signed by a CA that the"
                                    + " servers trust, and be valid for the first pod of the"
                                    + " Ensemble.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern(NAME)
                    String secretName,
            @JsonPropertyDescription(
                            "File with the private key and its certificate. The key of a PEM file"
                                    + " NAME.crt may be in NAME.key. Default: tls.crt.")
                    @Default("tls.crt")
                    @Size(max = 253)
                    @Pattern(STORE)
                    String keyStore,
            @JsonPropertyDescription(
                            "File with the CAs of ZooKeeper's certificates. Default: ca.crt.")
                    @Default("ca.crt")
                    @Size(max = 253)
                    @Pattern(STORE)
                    String trustStore,
            @JsonPropertyDescription("Password of keyStore. Default: none.")
                    @Nullable Password keyStorePassword,
            @JsonPropertyDescription("Password of trustStore. Default: that of keyStore.")
                    @Nullable Password trustStorePassword,
            @JsonPropertyDescription(
                            "Whether the certificate of each ZooKeeper server must name its host."
                                    + " Default: true.")
                    @Default("true")
                    Boolean hostnameVerification) {
        private static final String NAME = "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";
        private static final String STORE = "^[-._A-Za-z0-9]+[.](crt|pem|jks|p12|pfx)$";

        @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
        public QuorumTls {
            keyStore = keyStore == null ? "tls.crt" : keyStore;
            trustStore = trustStore == null ? "ca.crt" : trustStore;
            hostnameVerification = hostnameVerification == null ? true : hostnameVerification;
        }
    }

    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonClassDescription("A password in a Secret.")
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Password(
            @JsonPropertyDescription(
                            "Secret in the same namespace. Default: the one with the files.")
                    @Size(min = 1, max = 253)
                    @Pattern(QuorumTls.NAME)
                    @Nullable String secretName,
            @JsonPropertyDescription("Key in the Secret, such as keystore-password.")
                    @Required
                    @Size(min = 1, max = 253)
                    @Pattern("^[-._A-Za-z0-9]+$")
                    String key) {}
}
