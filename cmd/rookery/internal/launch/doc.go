// Package launch starts a node in this process for the commands "serve" and "demo". It binds the
// addresses, applies the memory limit, and connects the Studio and the drivers.
//
// Start at [Start]. A [Stopper] waits for a reason to stop the node. Its goroutine reads standard
// input. Because a read cannot be interrupted, the goroutine ends only at the end of the input or
// at the word "shutdown". The package has no locks.
package launch
