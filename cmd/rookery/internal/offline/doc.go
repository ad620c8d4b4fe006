// Package offline implements the commands that work on the files of a stopped server: check,
// inspect, compact, salvage and key. Only "inspect io" can also call a running server.
//
// Start at [Commands]. Each command is in a file that is named after it. check.go also contains the
// functions that find and open storage environments and load their keys, which inspect and compact
// share. [AddHints] makes the commands suggest what to use instead while a server is running.
//
// The commands run on the caller's goroutine and have no mutexes. File locks keep them from
// changing files that a server has open.
package offline
