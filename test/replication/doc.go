// Package replication tests replication between clusters with real processes, mostly through their
// command line.
//
// Start at the type server (servers_test.go). "make external" runs the tests, and names the binary
// in ROOKERY_BIN; without it, all tests are skipped. The servers can connect only to 127.0.0.1, or
// within network namespaces that a test has created.
package replication
