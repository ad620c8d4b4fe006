// Package definition reads the definitions of external replication, hubs and sinks as clients put them, and says what a hub grants a sink.
//
// Start at definition.go, then Hub.Grant (grant.go). It is pure.
package definition
