// Package connection parses connection strings: the named addresses and credentials of other
// systems, which ETL, queue sinks and external replication use.
//
// Start at String (string.go) and Parse (parse.go). secrets.go separates the secrets from a
// connection string and restores them, and redact.go keeps them out of errors. pairs.go parses the
// ADO.NET syntax, "key=value;key=value". Node (node.go) holds what a task needs from the local node
// in order to connect.
//
// The administrator of a database may define connection strings, but may not use the node's own
// files, programs, secrets or certificate. privileges.go lists such resources for a connection
// string. A string that needs them must be approved, that is, stored by a user with the clearance
// Operator.
//
// The package opens no connections and starts no goroutines.
package connection
