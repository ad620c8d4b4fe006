// Package load defines the interface between an ETL task and the system that it writes to.
//
// Start at Destination (destination.go). batch.go defines the output of scripts, and errors.go the
// errors with which a destination classifies a failure. Each kind of destination has its own
// package next to this one. Most of them need a large library, so the server does not import them:
// the main program passes them to it as Drivers.
package load
