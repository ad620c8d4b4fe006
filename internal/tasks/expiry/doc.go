// Package expiry implements expiration and refresh: it deletes documents whose @expires time has
// passed, and rewrites documents whose @refresh time has passed. A docstore.Schedule selects one of
// the two features.
//
// Start at Apply (pass.go), which makes one pass over all documents that are due for one of the
// features. Package job calls it at the configured interval. The store always indexes documents by
// these times (docstore.Due), even if the feature is disabled.
//
// The writes run as database.ApplySchedule commands of bounded size, so that other writes can
// proceed in between. In a conflict, they lose to a concurrent write by a user (docstore.Origin).
package expiry
