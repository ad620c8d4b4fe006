// Package load defines the interface between an ETL task and the system that it writes to.
//
// Start at Destination (destination.go). batch.go defines the output of scripts, and errors.go the
// errors with which a destination classifies a failure. Each kind of destination has its own
// package next to this one. Most need a large library, so programs pass them down as Drivers.
package load
