// Package isolation detects isolation anomalies, using only what clients sent and received.
//
// Start at Check (check.go). Transactions append unique numbers to lists and read the lists, so
// each list reveals the order of its writes. This yields a graph of dependencies between
// transactions. A cycle in the graph is an anomaly, and the types of its edges classify it. This is
// the list-append method of K. Kingsbury and P. Alvaro, "Elle: Inferring Isolation Anomalies from
// Experimental Observations", PVLDB 14(3), 2020.
//
// The tests run the checker over HTTP in each mode that docs/reference/isolation.md describes, and
// compare the results with the tables on that page. The tests with clients on different nodes
// (nodes_*_test.go) partition a cluster, and inspect the documents directly. For a strict
// database, they expect the results of the table for one node.
package isolation
