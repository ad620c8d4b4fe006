package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Consumers returns the drivers with which the queue sinks of this build can read from message
// brokers.
func Consumers() consume.Drivers {
	all, included := consume.Drivers{}, any(includedDrivers{})
	if provider, ok := included.(interface{ kafkaConsumer() consume.Driver }); ok {
		all[load.Kafka] = provider.kafkaConsumer()
	}
	if provider, ok := included.(interface{ rabbitmqConsumer() consume.Driver }); ok {
		all[load.RabbitMQ] = provider.rabbitmqConsumer()
	}
	return all
}
