// Package targets tests the remote backup targets against real servers on loopback: MinIO, Azurite and OpenSSH.
//
// Start at servers (servers_test.go). "make targets" installs them and names their folder in ROOKERY_TARGETS; without it, only the tests with stand-ins run.
// No test can reach another machine: see outside.OnlyHere.
package targets
