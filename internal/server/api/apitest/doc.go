// Package apitest is the harness for tests of the HTTP API.
//
// Begin with the function Start, which runs a node in memory, and Node.Want, which sends it a
// request. Node.Do, Node.Want and RemoteClient.Want check each request and response against
// the description in its route (see Contract), and Main checks that the tests of a package reach
// each of its routes.
//
// Each Node owns its server and listener, so tests can run in parallel. They share one Contract,
// which has a mutex.
package apitest
