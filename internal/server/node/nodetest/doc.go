// Package nodetest starts secured nodes on loopback, inside the process of a test.
package nodetest
