// Package nodetest starts secured nodes on loopback, inside the test's process.
package nodetest
