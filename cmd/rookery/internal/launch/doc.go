// Package launch starts a node in this process for the commands "serve" and "demo". It binds the
// addresses and applies the memory limit. It also supplies the node with the Studio, the remote
// backup targets, and the drivers for ETL destinations and message brokers.
//
// [StartWithSetup] first serves the setup page, on which an operator chooses the settings.
//
// Start at [Start]. A [Stopper] waits for a reason to stop the node, and has a goroutine that reads
// standard input. Because a read cannot be interrupted, the goroutine ends only at the end of the
// input or at the word "shutdown". The package has no locks.
package launch
