// Package sql is the ETL destination for relational databases, but for what differs between them. It needs no library.
//
// Start at New (destination.go). Render (render.go) turns a batch into statements, and Load (load.go) runs them in one transaction behind the fence (position.go).
// The packages postgres, mysql and sqlserver each bring a Dialect and a Session. Why it is so: docs/adr/0099-etl-to-sql.md.
//
// Only names become part of a statement, and always in quotes (name.go). Values are parameters or lines of COPY.
package sql
