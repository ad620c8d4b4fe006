// Package acmetest runs Pebble, the test authority of Let's Encrypt, with its DNS server on loopback. "make acme" builds both.
package acmetest
