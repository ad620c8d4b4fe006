// Package workload defines the benchmark workloads, which are fixed and seeded, and reports their
// results.
//
// Start at RunEngine (engine.go) for storage engines, and at RunDatabase (database.go) for servers.
// A system under test, called a subject, implements Engine or Database; RunHTTP (http.go) uses the
// implementation for Rookery's protocol. The other Run functions do the same for clusters,
// subscriptions, backups, ETL and full-text search. Keys, documents, writers and timing are the
// same for every subject, so that only the subject differs. The commands rookery-bench and
// bench/peers are thin wrappers around this package.
//
// RunApplication (application.go) measures the queries of package dataset, and checks their
// answers. Its subjects implement ApplicationServer.
//
// The package uses these terms:
//   - A workload is one measured quantity. It has a name such as "bulk" or "put/32", which the flag
//     -only accepts, and by which comments refer to it.
//   - An order is a generated JSON document that describes a purchase. It is identified by its
//     number.
//   - To load orders is to store many of them in bulk. Client load, in contrast, is the traffic
//     that clients send during a measurement.
//   - A round measures each selected workload once. A Result is the median of the rounds.
//   - A step is the function that each goroutine of a timed loop calls repeatedly, for example to
//     send one request. The parameter g is the index of that goroutine. See measure and
//     runOpenLoop.
//
// A seed fixes all random choices. Puts, reads and requests run for a fixed time; bulk loads and
// scans process a fixed number of rows. Results are comparable within one run, but not between two
// machines, or between two days on the same machine.
package workload
