// Package etl tests the ETL destinations and queue sinks against real servers on loopback. Kafka is
// the exception: its broker runs in the test's process.
//
// Start at harness_test.go. "make etl" installs the servers, and sets ROOKERY_ETL to their
// directory; without it, the tests are skipped. Each destination is tested for those of the
// following cases that apply to it: a repeated batch, fencing of a former owner of the task, a
// rejected document, a connection that breaks during a commit, an outage, and one run through the
// real binary.
package etl
