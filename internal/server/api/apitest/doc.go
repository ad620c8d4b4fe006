// Package apitest is the harness for tests of the HTTP API.
//
// Start with Start, which runs a node in memory, and Node.Want, which sends it a request. Every
// request and response is checked against the description in its route, and Main checks that the
// tests of a package reach each of its routes.
//
// Each Node owns its server and listener, so tests can run in parallel. They share one Contract,
// which has a mutex.
package apitest
