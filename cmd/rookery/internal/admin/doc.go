// Package admin implements the commands that manage, monitor and secure a server: databases,
// indexes, settings, the cluster, logs, operations, certificates, API keys and secrets.
//
// Start at [Commands], [MonitoringCommands] and [SecurityCommands]. Most files are named after the
// command that they implement. The commands use the HTTP API, except "cluster recover", "cert
// acme", and "audit" when it is given a directory, which work on local files. They run on the
// caller's goroutine, and take no locks.
//
// The package uses these terms:
//   - A tag is the short name of a node, such as A.
//   - A watcher is a node that follows the Raft log but does not vote. A node that votes has the
//     role Member.
//   - A database group is the set of replicas of one database. Its members are the complete
//     replicas; the others are promotables (new) and rehabs (failed or lagging). Being a member of
//     a database group is unrelated to the node role Member.
//   - A clearance is the server-wide role of a certificate or an API key: ValidUser, Operator or
//     ClusterAdmin.
package admin
