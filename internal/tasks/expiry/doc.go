// Package expiry implements expiration and refresh: it deletes documents whose @expires time has
// passed, and rewrites documents whose @refresh time has passed.
//
// Start at Apply (pass.go), which processes all documents that are due on one schedule. Package job
// calls it at the configured interval. The store always indexes documents by these times
// (docstore.Due), even if the feature is disabled.
//
// The writes run as database.ApplySchedule commands of bounded size, so that other writes can
// proceed in between. In a conflict, they lose to a concurrent write by a user (docstore.Origin).
package expiry
