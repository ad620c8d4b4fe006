// Package chaos randomly kills, pauses and partitions the processes of a cluster while clients
// write to all of them, and then checks that the cluster has healed itself. Run it with "make
// chaos". The observer, which reacts to failed nodes on the leader, uses short timeouts, so
// replicas move to rehab and are replaced, and tasks change owners.
//
// Start at TestChaos (chaos_unix_test.go). TestFailoverTimes ("make failover-times") measures how
// long clients and elections take to give up on an unhealthy node. TestSubscriptionKills ("make
// subscription-kills") kills the owner of a subscription while a worker is connected.
//
// TestSoak ("make soak") adds queries and tasks, and looks for leaks. Like the tests of "make
// links", it runs the nodes in network namespaces, and needs the build tag operations.
//
// The tests address the three nodes by the numbers 0, 1 and 2, which have the tags A, B and C.
package chaos
