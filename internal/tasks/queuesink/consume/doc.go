// Package consume defines the interface between a queue sink and its message broker.
//
// Start at Consumer (consumer.go). Broker clients need large libraries, so the server does not
// import them. The program that runs the server passes them in as Drivers, which it gets from
// package etl/drivers.
package consume
