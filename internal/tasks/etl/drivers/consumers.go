package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Consumers returns the brokers from which the queue sinks of this build can read.
func Consumers() consume.Drivers {
	all, b := consume.Drivers{}, any(build{})
	if with, ok := b.(interface{ kafkaConsumer() consume.Driver }); ok {
		all[load.Kafka] = with.kafkaConsumer()
	}
	if with, ok := b.(interface{ rabbitmqConsumer() consume.Driver }); ok {
		all[load.RabbitMQ] = with.rabbitmqConsumer()
	}
	return all
}
