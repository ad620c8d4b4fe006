// Package backupdef parses and validates the definition of a backup task: the JSON that RavenDB's
// official clients send, plus Rookery's extensions.
//
// Start at Parse and Definition.Validate (definition.go). The cluster stores a definition in two
// parts: a redacted one that may be shown, and its secrets (secrets.go). Timetable (timetable.go)
// computes when the task is due. The package runs nothing, opens no connections and never reads the
// clock.
package backupdef
