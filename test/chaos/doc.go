// Package chaos kills, pauses and cuts off the processes of a cluster at random while clients write to all of them, and then checks that the cluster has
// looked after itself: "make chaos". The observer has short times, so replicas go to rehab and are replaced, and tasks move.
//
// Start at TestChaos (chaos_unix_test.go). TestFailoverTimes measures how long clients and elections wait for a sick node: "make failover-times".
// TestSubscriptionKills kills the owner of a subscription under a worker: "make subscription-kills".
package chaos
