// Package definition is a backup task as people write it: the JSON of official clients, with this server's additions.
//
// Start at Parse and Definition.Validate (definition.go). The cluster keeps a definition in two parts, one that may be shown and its secrets (secrets.go). Timetable
// (timetable.go) says when it is due. Nothing here runs, connects or asks a clock.
package definition
