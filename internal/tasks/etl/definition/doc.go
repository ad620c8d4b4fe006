// Package definition reads the definitions of ETL tasks, as official clients put them.
//
// Start at Definition (definition.go). Parse (parse.go) fills in what may be left out, and Check (check.go) refuses what cannot work whatever the scripts and the destination say.
package definition
