// Package rabbitmq connects to RabbitMQ, by AMQP 0-9-1, in both directions: as the destination of an ETL task, and as the consumer of a queue sink.
//
// Start at NewDestination (destination.go) or NewConsumer (consumer.go). session.go has the connection that both use.
//
// The goroutines are those of the library's connection, and one for each queue that a consumer reads. They end with Close.
package rabbitmq
