// Package connection parses connection strings: the named addresses and credentials of other
// systems, which ETL, queue sinks and external replication use.
//
// Start at String (string.go) and Parse (parse.go). secrets.go separates the secrets from a
// connection string and restores them, redact.go keeps them out of errors, and privileges.go lists
// the resources of the node that a connection string needs. pairs.go parses the ADO.NET syntax.
// Node (node.go) holds what a task needs from the local node in order to connect. The package opens
// no connections and starts no goroutines.
package connection
