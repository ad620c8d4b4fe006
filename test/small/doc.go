// Package small tests clusters of small machines, as defined by nodes.SmallProfile. Run it with
// "make small-cluster".
//
// Start at TestShop_MeetsLatencyLimits (latency_test.go). It sends the requests of a web shop
// (shop_test.go) to three nodes, and checks the table of limits in docs/reference/tested.md.
// cluster_test.go forms one cluster of twelve nodes.
package small
