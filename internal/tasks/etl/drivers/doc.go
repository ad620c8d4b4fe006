// Package drivers lists the ETL destinations and message brokers of this build. Start at All.
//
// Their libraries are large. Only programs import this package, and hand All down, so that the server's packages and their tests compile without them. Each has a file
// here, which a build tag leaves out; the tag slim leaves out all that need a library.
package drivers
