// Package isolation finds out what transactions saw of each other, from nothing but what clients sent and got.
//
// Start at Check (check.go). Transactions append unique numbers to lists and read them, so that a list tells the order of its writes. From
// that follows who must have come before whom; a cycle among them is an anomaly, and its edges say which. This is the method of
// K. Kingsbury and P. Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", PVLDB 14(3), 2020, for lists.
//
// The tests run it over HTTP in each mode that docs/isolation.md tells of, and hold that page to what they find. Those for clients on different nodes
// (nodes_*_test.go) cut the network of a cluster, and look at the documents directly.
package isolation
