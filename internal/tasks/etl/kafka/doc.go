// Package kafka connects to Kafka in both directions: as the destination of an ETL task, and as the
// consumer of a queue sink. In this package, a sink is always a queue sink: a task that stores
// messages as documents.
//
// Start at NewDestination (destination.go) or NewConsumer (consumer.go). settings.go parses
// connection strings, which use librdkafka's option names.
// docs/internals/adr/0100-message-brokers.md explains why the consumer joins no consumer group, and
// why a fenced producer retries.
//
// The only goroutines belong to the client of the Kafka library (kgo.Client), and end with Close.
package kafka
