package dev.ensemble.server.auth.login;

import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;

/// A DIGEST-MD5 login.
public record PasswordLogin(Port port, String user, String password) implements SaslLogin {
    /// The kind of port. ZooKeeper uses fixed SASL names for each, regardless of the host.
    public enum Port {
        CLIENT("zookeeper", "zk-sasl-md5"),
        QUORUM("zookeeper-quorum", "zk-quorum-sasl-md5");

        private final String protocol;
        private final String serverName;

        Port(String protocol, String serverName) {
            this.protocol = protocol;
            this.serverName = serverName;
        }
    }

    @Override
    public void prepare() {}

    @Override
    public LoginExchange begin(String host) throws SaslException {
        return new LoginExchange(
                Sasl.createSaslClient(
                        new String[] {"DIGEST-MD5"},
                        null,
                        port.protocol,
                        port.serverName,
                        null,
                        this::answer),
                "DIGEST-MD5 login as " + user,
                "check user and password, and that the server does not expect Kerberos");
    }

    private void answer(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            switch (callback) {
                case NameCallback name -> name.setName(user);
                case PasswordCallback asked -> asked.setPassword(password.toCharArray());
                case RealmCallback realm -> realm.setText(realm.getDefaultText());
                default -> {}
            }
        }
    }

    /// Omits the password.
    @Override
    public String toString() {
        return "PasswordLogin[" + user + "]";
    }
}
