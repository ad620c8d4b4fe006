// Package drivers lists the ETL destinations and message brokers that this build includes. Start at
// All.
//
// Their libraries are large. Only programs import this package, and pass All down, so that the
// server's packages and their tests compile without those libraries. Each driver has a file here
// that a build tag can exclude; the tag slim excludes all drivers that need a library.
package drivers
