// Command rookery is the database server and its command line.
//
// Start at main.go, which assembles the command tree, and serve.go, which runs the server. The
// other commands are in the packages data, admin, task, offline and demo, below
// cmd/rookery/internal. They share package cli for arguments, HTTP and output. Package launch
// starts a node.
//
// The tests in this directory check the whole command tree, or need commands of several packages.
package main
