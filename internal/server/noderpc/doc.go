// Package noderpc sends one JSON request to another node of the cluster and reads one JSON
// response.
//
// Call is the client and Serve is the server. Each request has its own connection. The protocol has
// no error message: a node that cannot respond closes the connection.
//
// The package starts no goroutines and has no locks.
package noderpc
