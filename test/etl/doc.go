// Package etl tests the ETL destinations against real servers on loopback.
//
// Start at harness_test.go. "make etl" installs the servers, and sets ROOKERY_ETL to their
// directory; without it, the tests are skipped. Each destination is tested for the same cases: a
// repeated batch, fencing of a former owner, a rejected document, a lost commit, an outage, and one
// run through the real binary.
package etl
