// Package etl tests the ETL destinations against real servers on loopback.
//
// Start at harness_test.go. "make etl" installs the servers and names their folder in ROOKERY_ETL; without it, the tests are skipped. Each destination has the same
// cases: a repeated batch, the fence, a refused document, a lost commit, an outage, and one run through the real binary.
package etl
