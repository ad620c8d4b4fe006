// Package resolution decides about documents in conflict as a database is configured: by a script for each collection, or for the latest version.
//
// Start at Resolver.Pass (apply.go). A replica that receives a concurrent version decides at once where the latest version wins (package docstore, Apply), as all replicas come to the same result without a word. A script
// does not: so conflicts of its collections are kept, and one node resolves them by a write over all versions.
// That write ranks just above them, so it loses to a later write by a user (docstore.Origin).
package resolution
