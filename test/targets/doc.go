// Package targets tests the remote backup targets against real servers on loopback: MinIO for S3,
// Azurite for Azure, and OpenSSH for SFTP. A destination (objstore.Destination) is the address and
// the credentials of a bucket, container or folder. A target (objstore.Target) is a destination
// that has been opened.
//
// Start at the type server (servers_test.go). "make targets" installs the servers, and sets
// ROOKERY_TARGETS to their directory; without it, only the tests with fake servers run. No test can
// reach another machine: see thirdparty.LoopbackOnly.
package targets
