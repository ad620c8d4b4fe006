// Package history runs revision operations on a whole database while it is in use: it reverts
// documents to a point in time, and removes revisions that should not be kept.
//
// Each function is one long-running operation. It finds documents in snapshots, and changes them
// with database commands in bounded transactions. The logic for a single document is in
// bundle.Store.RevertTo and docstore.Store.EnforcePolicy. An interrupted operation leaves each
// document either unchanged or fully processed, and can be run again.
package history
