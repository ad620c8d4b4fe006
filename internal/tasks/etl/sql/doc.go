// Package sql contains the code common to all relational ETL destinations. It depends on no driver
// library.
//
// Start at New (destination.go). Render (render.go) turns a batch into statements, and Load
// (load.go) runs them in one transaction. That transaction also stores the task's position in the
// change feed, and fails if another node has since become the task's owner (position.go). The
// packages postgres, mysql and sqlserver each provide a Dialect and a Session.
// docs/internals/adr/0099-etl-to-sql.md explains the design.
//
// Only identifiers become part of a statement's text, and they are always quoted (name.go). Values
// are sent as parameters or as COPY data.
package sql
