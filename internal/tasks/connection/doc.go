// Package connection reads connection strings: the named addresses and credentials of other systems, which ETL, queue sinks and external replication use.
//
// Start at String (string.go). The package connects to nothing.
package connection
