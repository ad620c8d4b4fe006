// Package acmetest runs Pebble, the test certificate authority of Let's Encrypt, and its DNS server
// on loopback. "make acme" builds both programs.
package acmetest
