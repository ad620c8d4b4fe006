// Package docapi serves the HTTP routes for documents, batches, document extensions,
// compare-exchange values and changes.
//
// Start at Routes. Each route names its handler; handlers are grouped into files by subject. A bulk
// insert has a goroutine that reads its body while the handler stores batches, and the changes feed
// has one that reads commands. Both end with their request. Handlers that update part of a
// configuration hold web.Env.LockConfiguration.
package docapi
