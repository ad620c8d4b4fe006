// Package backup tests backups and restores with whole nodes, through the HTTP API.
//
// Start at startNode and startCluster (node_test.go). The nodes run inside the test's process, so a test can give one a disk in memory and cut its power.
// All tests are skipped under -short; "make backups" runs them.
package backup
