// Package connection reads connection strings: the named addresses and credentials of other
// systems, which ETL, queue sinks and external replication use.
//
// Start at String (string.go) and Parse (parse.go). secrets.go takes the secrets out of one and
// puts them back, redact.go keeps them out of errors, and privileges.go says what one asks of the
// node. pairs.go has the syntax of ADO.NET. Node (node.go) holds what a task needs from the local
// node in order to connect. The package connects to nothing.
package connection
