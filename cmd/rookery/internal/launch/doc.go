// Package launch starts a node in this process for the commands "serve" and "demo". It binds the
// addresses, applies the memory limit, and connects the Studio and the drivers.
//
// Start at [Start]. A [Stopper] waits for a reason to stop the node. Its goroutine reads standard
// input, and ends only when that input does or says "shutdown", because a read cannot be
// interrupted. The package has no locks.
package launch
