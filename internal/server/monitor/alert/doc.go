// Package alert decides from the metrics of a node what needs an operator's attention.
//
// Start at the table in rules.go. Evaluate returns the conditions that are true in a
// metrics.History. A Tracker raises an alert when a condition has lasted for its hold, and clears
// it afterward, on a running node or a saved history. Merge combines the alerts of several
// nodes, and puts causes before their effects. Hints collects the examples of hints.
//
// The package reads no clock, does no I/O and starts no goroutines, so the server and
// "rookery doctor" reach the same results. Only Hints has a lock.
package alert
