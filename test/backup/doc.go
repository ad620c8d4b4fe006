// Package backup tests backups and restores on complete nodes, through the HTTP API.
//
// Start at startNode and startCluster (node_test.go). The nodes run in the test's process, so a
// test can give a node an in-memory disk and simulate a power cut. All tests are skipped with
// -short; "make backups" runs them.
package backup
