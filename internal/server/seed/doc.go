// Package seed lets nodes with identical settings form one secured cluster. The seeds are the nodes
// in the setting Cluster.Seeds. See ADR 0132 and docs/internals/format/join.md.
//
// Start at Decide, which chooses between joining, founding a cluster and waiting. Secret
// authenticates the nodes to each other before they have certificates.
//
// The package does no I/O. Package security implements the exchange, and package node runs the loop
// around Decide.
package seed
