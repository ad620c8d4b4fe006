// Package outside runs other people's servers for tests, on loopback, and breaks connections to them.
//
// Start at Server (server.go) and Proxy (proxy.go). Clients connect by OnlyHere, so that no test can reach another machine.
package outside
