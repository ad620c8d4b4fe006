// Package rabbitmq connects to RabbitMQ over AMQP 0-9-1, both as the destination of an ETL task and
// as the consumer of a queue sink.
//
// Start at NewDestination (destination.go) or NewConsumer (consumer.go). session.go implements the
// connection that both use.
//
// Besides the goroutines of the AMQP library's connection, a consumer runs one goroutine for each
// queue that it reads. Close stops them all.
package rabbitmq
