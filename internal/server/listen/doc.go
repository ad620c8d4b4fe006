// Package listen binds the TCP ports of a server.
//
// Start at TCP. It is like net.Listen, except that "localhost" means both loopback addresses.
// net.Listen binds only one of them, so a client that tries the other one first is refused or has
// to wait. A listener on both addresses runs one goroutine for each, until it is closed.
package listen
