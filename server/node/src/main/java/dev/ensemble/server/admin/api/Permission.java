package dev.ensemble.server.admin.api;

/// Who may call a [Route].
public enum Permission {
    PROBE("Anybody, by any host name."),
    PUBLIC("Anybody."),
    COMMAND("Anybody, unless the command shows clients or changes something."),
    LOCAL_TOKEN("The admin token, from the member's host."),
    TOKEN("The admin token from the member's host, or an operator's token."),
    /// Unlike [#TOKEN], this waits for the member to start and checks the host name of a browser.
    ISSUER("The admin token from the member's host, or an operator's token."),
    BACKUP("The admin token from the member's host, an operator's token, or a backup permit."),
    LINK("The secret of a console link that has not been used."),
    LIMITED("Any password or certificate, the admin token or a permit. ACLs apply."),
    TRUSTED("The superuser, admin.trustedIdentities, the admin token or a permit."),
    FULL("The superuser, the admin token or a permit."),
    /// Unlike [#FULL], this excludes permits that were issued only to read or edit znodes.
    MANAGER("The superuser, the admin token, an operator's token, or a permit to rebalance.");

    final String description;

    Permission(String description) {
        this.description = description;
    }

    /// Returns whether the handler gets the caller's identities, to check ACLs against them.
    public boolean identifiesCaller() {
        return this == LIMITED || this == TRUSTED || this == FULL || this == MANAGER;
    }
}
