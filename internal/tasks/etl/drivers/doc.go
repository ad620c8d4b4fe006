// Package drivers lists the ETL destinations and message brokers that this build includes. Start at
// All.
//
// The client libraries of these systems are large. Only main programs import this package, and pass
// the result of All down, so that the server's packages and their tests compile without those
// libraries. Each driver has a file here. If the driver needs a library, a build tag such as
// nokafka excludes its file, and the tag slim excludes all such files.
package drivers
