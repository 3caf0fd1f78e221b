package dev.ensemble.server.auth.login;

import com.sun.security.auth.module.Krb5LoginModule;

import dev.ensemble.server.auth.kerberos.KerberosErrors;
import dev.ensemble.server.auth.kerberos.Keytab;
import dev.ensemble.server.auth.kerberos.Krb5Settings;
import dev.ensemble.server.auth.kerberos.PrincipalName;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosTicket;
import javax.security.auth.login.LoginException;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;

/// A Kerberos login, from a keytab or from the ticket cache that `kinit` fills.
///
/// Tickets are kept while they are valid, so a reconnect does not need the KDC. After that the
/// keytab or cache is read again. Thread-safe.
public final class KerberosLogin implements SaslLogin {
    /// Tickets that expire sooner than this are replaced.
    private static final Duration MIN_REMAINING = Duration.ofMinutes(1);

    private final Map<String, String> options;
    private final Krb5Settings krb5;
    private final PrincipalName server;
    private final boolean canonicalizesHost;
    private volatile @Nullable Subject tickets;

    /// @param options options for the JDK's `Krb5LoginModule`
    /// @param server the servers' principal, in which `_HOST` is the dialed host. As in ZooKeeper,
    ///   its realm is the one that `krb5.conf` maps that host to
    /// @param canonicalizesHost whether `_HOST` is resolved by a reverse DNS lookup
    public KerberosLogin(
            Map<String, String> options,
            Krb5Settings krb5,
            PrincipalName server,
            boolean canonicalizesHost) {
        this.options = new HashMap<>(options);
        this.options.put("doNotPrompt", "true");
        this.krb5 = krb5;
        this.server = server;
        this.canonicalizesHost = canonicalizesHost;
    }

    /// Returns the file that the option `keyTab` of a JAAS section names.
    public static Path keytabFile(String option) {
        return Path.of(option.replaceFirst("(?i)^(ANY:)?FILE:", ""));
    }

    @Override
    public void prepare() throws IOException {
        krb5.install();
        String keytab = options.get("keyTab");
        String principal = options.get("principal");
        if (keytab != null && principal != null && isOn("useKeyTab") && !isOn("useTicketCache")) {
            var _ =
                    Keytab.keys(
                            keytabFile(keytab),
                            name -> name.equals(principal) || name.startsWith(principal + "@"),
                            principal);
        }
    }

    private boolean isOn(String option) {
        return Boolean.parseBoolean(options.get(option));
    }

    @Override
    public LoginExchange begin(String host) throws IOException {
        // The JDK waits up to 90 s for an unresponsive KDC, and ignores interrupts meanwhile.
        var task = new FutureTask<>(() -> requestTicket(host));
        Thread.ofPlatform().daemon().name("kerberos-login").start(task);
        try {
            return task.get();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the KDC");
        } catch (ExecutionException e) {
            tickets = null;
            throw e.getCause() instanceof SaslException known
                    ? known
                    : new SaslException("Kerberos login failed: " + KerberosErrors.describe(e), e);
        }
    }

    private LoginExchange requestTicket(String host) throws IOException {
        Subject subject = validTickets();
        PrincipalName target =
                server.onHost(
                        canonicalizesHost && server.needsHost()
                                ? InetAddress.getByName(host).getCanonicalHostName()
                                : host);
        String description =
                "Kerberos login as %s to %s"
                        .formatted(subject.getPrincipals().iterator().next().getName(), target);
        try {
            return Subject.callAs(
                    subject,
                    () ->
                            new LoginExchange(
                                    Sasl.createSaslClient(
                                            new String[] {"GSSAPI"},
                                            null,
                                            target.name(),
                                            target.host(),
                                            null,
                                            null),
                                    description,
                                    "check the server's principal and the clocks. The server's log"
                                            + " has the cause"));
        } catch (CompletionException e) {
            throw new SaslException(description + " failed: " + KerberosErrors.describe(e), e);
        }
    }

    private Subject validTickets() throws SaslException {
        Subject known = tickets;
        Instant needed = Instant.now().plus(MIN_REMAINING);
        if (known == null
                || known.getPrivateCredentials(KerberosTicket.class).stream()
                        .anyMatch(ticket -> ticket.getEndTime().toInstant().isBefore(needed))) {
            known = logIn();
            tickets = known;
        }
        return known;
    }

    private Subject logIn() throws SaslException {
        var subject = new Subject();
        var module = new Krb5LoginModule();
        module.initialize(subject, null, new HashMap<>(), options);
        try {
            prepare();
            module.login();
            module.commit();
            return subject;
        } catch (IOException e) {
            throw new SaslException("Kerberos login failed: " + e.getMessage(), e);
        } catch (LoginException e) {
            boolean wouldPrompt = String.valueOf(e.getMessage()).startsWith("Unable to obtain");
            throw new SaslException(
                    "Kerberos login failed: "
                            + (wouldPrompt ? missingCredentials() : KerberosErrors.describe(e)),
                    e);
        }
    }

    private String missingCredentials() {
        return isOn("useTicketCache")
                ? "no valid ticket in the ticket cache; run kinit. Java reads only caches of the"
                        + " type FILE, such as KRB5CCNAME=FILE:/tmp/krb5cc"
                : "no usable key; the JAAS section needs useKeyTab=true, principal, and a keyTab"
                        + " with AES keys";
    }
}
