// Package admin implements the commands that manage, monitor and secure a server: databases,
// indexes, settings, the cluster, logs, operations, certificates, API keys and secrets.
//
// Start at [Commands], [MonitoringCommands] and [SecurityCommands]. Most files are named after the
// command that they implement. The commands use the HTTP API, except "cluster recover", "cert
// acme", and "audit" when it is given a directory, which work on local files. They run on the
// caller's goroutine, and take no locks.
package admin
