// Package setup implements the server side of the setup page, on which an operator chooses the
// first settings of a new node. See ADR 0140.
//
// Start at Handler, which is served on a loopback listener of its own before the node exists. It
// turns a Request into settings, saves them in the data directory (directory.go), and lets its
// caller start the node. Securing the node and joining a cluster are ordinary effects of these
// settings.
//
// The package starts no goroutines and has no mutexes.
package setup
