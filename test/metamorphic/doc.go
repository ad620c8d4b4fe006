// Package metamorphic checks that the same history gives the same data in every configuration of a
// database. It runs scripts through the HTTP API of complete nodes, in virtual time. It has no model
// of the database: as in Pebble's package of the same name, the runs check each other.
//
// In a sequential script, one client uses one node, and does not wait for replication. Another node
// may be slow or away. Each step must have the same status and the same effect as with one replica.
// In a concurrent script, clients use all nodes, which stop and get partitioned. After either kind,
// all replicas and a restored backup must have the same documents, flags, extensions and histories.
// So must a database that imports a dump, apart from the flags.
//
// Start at check. The file operations.go lists what a step can do, and known_differences.go what is
// tolerated.
//
// # Failures
//
// A seed gives one script of each kind. A failure prints the script, shrunk to the steps that
// matter. Save it as testdata/NAME.txt to make it a regression test, and run it with a trace:
//
//	go test ./test/metamorphic -run TestScripts/NAME -v -steps
//
// The seed determines the steps and the delays of the network, but not the order in which goroutines
// run at one instant, so some failures need -count.
//
// The flag -shrink=false skips the shrinking.
package metamorphic
