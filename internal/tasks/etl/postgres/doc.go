// Package postgres is the ETL destination for PostgreSQL. It inserts rows with COPY.
//
// Start at New (postgres.go). Package sql contains the code common to all relational databases.
// Each Insert runs one goroutine that encodes the rows, and waits for it before returning.
package postgres
