// Package consume defines the interface between a queue sink and its message broker.
//
// Start at Consumer (consumer.go). Broker clients need large libraries, so the main program
// supplies them as Drivers.
package consume
