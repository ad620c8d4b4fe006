// Package admin implements the commands that manage, monitor and secure a server: databases,
// indexes, settings, the cluster, logs, operations, certificates, API keys and secrets.
//
// Start at [Commands], [MonitoringCommands] and [SecurityCommands]. Each command group is in a file
// that is named after it. The commands use the HTTP API, except "cluster recover", "cert acme" and
// the directory form of "audit", which work on local files. They run on the caller's goroutine, and
// take no locks.
package admin
