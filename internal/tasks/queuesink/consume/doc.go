// Package consume is the border between a queue sink and the broker that it reads from.
//
// Start at Consumer (consumer.go). Brokers need large libraries, so programs hand them down as Drivers.
package consume
