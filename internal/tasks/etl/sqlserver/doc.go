// Package sqlserver is the ETL destination for Microsoft SQL Server. Its tests talk to a stand-in that knows the protocol and runs no SQL.
//
// Start at New (sqlserver.go). Package sql has all that other relational databases do alike.
package sqlserver
