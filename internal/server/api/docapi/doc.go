// Package docapi serves the HTTP routes for documents, batches, attachments, counters, time series,
// revisions, compare-exchange values and change notifications. The routes follow RavenDB's HTTP
// API, so "clients" in the comments includes RavenDB's client libraries, and "version 4 clients"
// are the libraries for RavenDB 4.
//
// A batch is a list of commands that is sent to the route bulk_docs and committed atomically; its
// types are named bulkRequest, bulkCommand and so on. A bulk insert is something else: a stream of
// commands of any length, which is stored in many transactions. In the code for bulk inserts, a
// batch (insertBatch) is the part of the stream that one transaction stores.
//
// Other terms:
//   - A load reads documents by ID. Its includes are related data that the same response carries,
//     such as referenced documents or counters.
//   - A write ID identifies a write, so that a retry does not apply it twice (see readIdempotency).
//   - A read set lists what a client has read; a batch with one fails if any of that has changed
//     (see decodeReadSet).
//   - The database record is the JSON object in the cluster state that defines a database. The
//     configuration of each feature is one of its properties.
//
// Start at Routes. Each route names its handler; handlers are grouped into files by subject. A bulk
// insert has a goroutine that reads its body while the handler stores the commands, and the
// WebSocket for change notifications has one that reads the client's commands. Both end with their
// request. Handlers that update part of a configuration hold web.Env.LockConfiguration, because
// they read the whole configuration, change it and write it back.
package docapi
