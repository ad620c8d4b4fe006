// Package listen binds the TCP ports of a server.
//
// Start at TCP. It is net.Listen, except that localhost means both loopback addresses: net.Listen binds only one, and a client that tries
// the other first is refused, or waits. A listener on both has one goroutine for each, which Close ends.
package listen
