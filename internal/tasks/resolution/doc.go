// Package resolution resolves conflicts according to a database's configuration: with a script per
// collection, or in favor of the latest version.
//
// Start at Resolver.Pass (apply.go). If the latest version wins, a replica resolves the conflict as
// soon as it receives a concurrent version (see docstore.Store.Apply), because all replicas reach
// the same result without coordination. A script gives no such guarantee. Conflicts in collections
// with a script are therefore kept, and one node resolves them with a write that replaces all
// versions.
//
// That write may itself conflict with a concurrent version. It is then not ranked by the time at
// which it was made. It counts as only just newer than the versions that it replaced, so it loses
// to a later write by a user (see docstore.Origin).
package resolution
