// Package kafka connects to Kafka in both directions: as the destination of an ETL task, and as the consumer of a queue sink.
//
// Start at NewDestination (destination.go) or NewConsumer (consumer.go). settings.go reads connection strings, whose options have the names of librdkafka.
// Why the consumer joins no group, and a fenced producer tries again: docs/adr/0100-message-brokers.md.
//
// The goroutines are those of the library's client, and end with Close.
package kafka
