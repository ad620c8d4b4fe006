// Package postgres is the ETL destination for PostgreSQL. It inserts by COPY.
//
// Start at New (postgres.go). Package sql has all that other relational databases do alike.
package postgres
