// Package docapi serves the HTTP routes for documents, batches, document extensions,
// compare-exchange values and change notifications.
//
// A batch is a list of commands that is sent to the route bulk_docs and committed atomically; its
// types are named bulkRequest, bulkCommand and so on. A bulk insert is something else: a stream of
// commands of any length, which is stored in many transactions.
//
// Start at Routes. Each route names its handler; handlers are grouped into files by subject. A bulk
// insert has a goroutine that reads its body while the handler stores the commands, and the
// WebSocket for change notifications has one that reads the client's commands. Both end with their
// request. Handlers that update part of a configuration hold web.Env.LockConfiguration, because
// they read the whole configuration, change it and write it back.
package docapi
