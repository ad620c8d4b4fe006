// Package cloudevent turns the changes of an ETL batch into CloudEvents 1.0, as Kafka and RabbitMQ get them.
//
// Start at Maker.Events (event.go). Events are in binary mode: the body is what the script loaded, and the attributes are headers.
package cloudevent
