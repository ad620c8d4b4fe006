// Package etl tests the ETL destinations and queue sinks against real servers on loopback. Kafka is
// the exception: its broker runs in the test's process.
//
// Start at harness_test.go. "make etl" installs the servers, and sets ROOKERY_ETL to their
// directory; without it, the tests are skipped. Each destination is tested for each of the
// following cases that applies to it:
//   - a repeated batch
//   - fencing: a former owner of the task must not write after a new owner has begun
//   - a document that the destination refuses (load.RefusedError)
//   - a connection that breaks during a commit
//   - an outage
//   - one run through the real binary
package etl
