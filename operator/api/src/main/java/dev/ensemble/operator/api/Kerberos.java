package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;

import org.jspecify.annotations.Nullable;

/// The field `spec.auth.kerberos` of an [Ensemble].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Kerberos (SASL with GSSAPI) for clients.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record Kerberos(
        @JsonPropertyDescription(
                        "Secret in the same namespace with the keytab. Members load a changed"
                                + " keytab without a restart.")
                @Required
                @Pattern("^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$")
                String secretName,
        @JsonPropertyDescription("Key of the keytab in the Secret. Default: keytab.")
                @Default("keytab")
                @Size(max = 253)
                @Pattern("^[-._A-Za-z0-9]+$")
                String keytabKey,
        @JsonPropertyDescription(
                        "Principal of the members, as SERVICE/HOST@REALM. HOST is one name for all"
                                + " members, * for every host that the keytab has, or _HOST for"
                                + " each member's own name POD.NAME-peers.NAMESPACE.svc.")
                @Required
                @Size(max = 512)
                @Pattern(Kerberos.PRINCIPAL)
                String principal,
        @JsonPropertyDescription(
                        "Content of krb5.conf. Members take the default realm from it and never"
                            + " contact a KDC, except to log in to ZooKeeper during a migration."
                            + " Default: the realm of principal is the default realm.")
                @Size(max = 32768)
                @Nullable String krb5Conf) {
    static final String PRINCIPAL = "^[-._A-Za-z0-9]+/([-._A-Za-z0-9]+|[*])@[-._A-Za-z0-9]+$";

    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public Kerberos {
        keytabKey = keytabKey == null ? "keytab" : keytabKey;
    }
}
