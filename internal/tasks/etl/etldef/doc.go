// Package etldef parses the definitions of ETL tasks, in the JSON that RavenDB's clients send.
//
// Start at Definition (definition.go). Parse (parse.go) fills in defaults, and Check (check.go)
// performs the validation that depends on neither the scripts nor the destination.
package etldef
