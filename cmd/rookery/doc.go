// Command rookery is the database server and its command line.
//
// Start at main.go, which assembles the command tree, and serve.go, which runs the server. The
// other commands are in the packages below internal: data, admin, task, offline and demo. They
// share package cli for arguments, HTTP and output, and package launch starts a node.
//
// The tests in this directory check the whole command tree, or need commands of several packages.
package main
