// Package notification is the notification center of a node. It raises and clears the alerts that
// package alert defines, lists the alerts of the whole cluster, and dismisses or postpones them.
//
// Start at Service.step, which the sampler calls for each snapshot, and at Service.List. sources.go
// measures the inputs that only alert rules need, and hints.go records performance hints.
//
// Raising and listing alerts use only memory, so they work while the disk is full or hangs. The
// server runs one loop, RunLogger, because writing a log line can block. The package has no locks.
package notification
