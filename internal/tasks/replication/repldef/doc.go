// Package repldef parses the definitions of external replication tasks, hubs and sinks in the
// JSON form that clients send, and determines what a hub grants a sink.
//
// Start at definition.go, then read Hub.Grant (grant.go). The package does no I/O and has no state.
package repldef
