// Package delegation implements the header with which a proxy that terminates TLS passes the
// identity of a client to a node. See ADR 0138.
//
// The proxy opens one TLS connection for each client, selects Protocol with ALPN, and calls Send.
// The node calls Receive. All later bytes belong to the client, so a client cannot write a header.
//
// The package does not decide which proxies to trust; see security.Service.AdmitProxy. It starts no
// goroutines and sets no deadlines.
package delegation
