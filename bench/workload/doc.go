// Package workload defines the benchmark workloads, which are fixed and seeded, and reports their
// results.
//
// Start at RunEngine (engine.go) for storage engines, and at RunDatabase (database.go) for servers.
// A system under test, called a subject, implements Engine or Database; RunHTTP (http.go) uses the
// implementation for Rookery's protocol. Keys, documents, writers and timing are the same for every
// subject, so that only the subject differs. The commands rookery-bench and bench/peers are thin
// wrappers around this package.
//
// A seed fixes all random choices. Puts, reads and requests run for a fixed time; bulk loads and
// scans process a fixed number of rows. Results are comparable within one run, but not between two
// machines, or between two days on the same machine.
package workload
