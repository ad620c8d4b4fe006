// Package cloudevent converts the changes of an ETL batch to CloudEvents 1.0, for Kafka and
// RabbitMQ.
//
// Start at Builder.Events (event.go). Events use the binary content mode of CloudEvents: the body
// is the object that the script passed to loadTo, and the attributes are headers. As in a task's
// definition (etldef.Queue), a queue is the target of an event: a Kafka topic or a RabbitMQ
// exchange.
package cloudevent
