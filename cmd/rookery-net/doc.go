// Command rookery-net is a set of small network tools: an echo server, a load-balancing proxy, a
// reverse tunnel, and a client that checks how a server handles broken TLS. Its manual is
// docs/reference/network-tools.md.
//
// Start at echo.go, the smallest tool. Every server passes a handler to serve, which runs one
// goroutine for each connection; join adds a second one. Canceling the context closes all
// connections, and each function waits for the goroutines that it has started.
//
// The tests with real processes are in test/nettools and test/replication.
package main
