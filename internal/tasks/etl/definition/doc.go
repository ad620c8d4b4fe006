// Package definition reads the definitions of ETL tasks, as official clients put them.
//
// Start at Definition (definition.go).
package definition
