// Package sqlserver is the ETL destination for Microsoft SQL Server. Its tests use a fake server
// that speaks the protocol but runs no SQL.
//
// Start at New (sqlserver.go). Package sql contains the code common to all relational databases.
package sqlserver
