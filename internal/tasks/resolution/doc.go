// Package resolution resolves conflicts according to a database's configuration: with a script per
// collection, or in favor of the latest version.
//
// Start at Resolver.Pass (apply.go). If the latest version wins, a replica resolves the conflict as
// soon as it receives a concurrent version (see Apply in package docstore), because all replicas
// reach the same result without coordination. A script gives no such guarantee. Conflicts in
// collections with a script are therefore kept, and one node resolves them with a write that
// replaces all versions. That write ranks just above those versions, so it loses to a later write
// by a user (docstore.Origin).
package resolution
