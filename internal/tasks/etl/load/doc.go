// Package load is the border between an ETL task and the system that it writes to.
//
// Start at Destination (destination.go). batch.go has what scripts make of documents, and errors.go how a destination says whose fault a failure is. Each kind of
// destination has a package beside this one. Most need a large library, so programs hand them down as Drivers.
package load
