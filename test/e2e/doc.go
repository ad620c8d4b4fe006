// Package e2e tests the real binary as a black box, through its protocol and its exit codes. Package
// nodes starts the processes.
//
// Start at startServer and runBinary (server_test.go). The Go tests kill the server, start a second
// server on the same directory, and give the server invalid directories and settings (kill_test.go,
// command_line_test.go). On Linux they also fill its disk, throttle the disk, and limit its memory
// (disk_full_linux_test.go, slow_disk_linux_test.go, memory_limit_linux_test.go). A test that lacks
// the necessary privileges is skipped, with the reason. The *.mjs files run the official Node.js
// clients against the binary; "make e2e" runs both kinds of test.
//
// ROOKERY_BIN names the binary to test. If it is not set, the Go tests build one.
package e2e
