// Package egress restricts the addresses that the server connects to on behalf of users: for
// backups, ETL, webhooks and certificate authorities. Start at [Policy.Dial].
//
// It protects against server-side request forgery. Without it, a user who can configure a
// destination could make the server fetch the credentials of its cloud instance, or call its own
// unsecured port.
//
// Connections between nodes do not go through this package.
package egress
