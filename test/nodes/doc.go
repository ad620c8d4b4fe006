// Package nodes runs a three-node cluster for tests, either as processes or in the test's process,
// on a network whose links can be cut.
//
// Start at the function Start (cluster.go). The nodes need no test hooks: each one announces a
// proxy on the loopback interface as its public address (network.go). Tests send requests to one
// node at a time, without failover (requests.go). faults_unix.go has ready-made faults for random
// tests, and upgrade.go has the methods that test/upgrade needs to restart nodes with other
// binaries. StartInNamespaces replaces the proxies with a network that acts on single packets.
//
// StartProcess (process.go) runs a single server from a command that the test has prepared, for
// tests of the command line, of TLS, or of the ways in which nodes join.
//
// SmallProfile (small.go) gives each node the memory, the single core and the disk of a small
// machine.
package nodes
