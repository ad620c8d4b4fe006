// Package readiness determines whether a node should receive requests from a load balancer, and
// whether a rolling restart may continue with the next node. Start at Checker.Check.
//
// No check reads the disk, and none needs a majority for longer than catchUpTimeout: a node that is
// cut off still serves its databases. The server runs Checker.Run in one goroutine, which does
// nothing until the first probe and ends when the node has caught up.
package readiness
