// Package outgoing decides which addresses the server may connect to on behalf of others: for backups, ETL, webhooks and certificate authorities. Start at Policy.Dial.
//
// Without it, whoever can configure a destination could have the server fetch the credentials of its cloud machine, or call its own unsecured port.
// Connections between nodes do not come by here.
package outgoing
