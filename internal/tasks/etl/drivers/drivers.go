package drivers

import "github.com/rookerydb/rookery/internal/tasks/etl/load"

// includedDrivers has one method for each included driver. Each method is in its own file, which a
// build tag can exclude:
//
//	func (includedDrivers) kafka() load.Driver { return kafka.NewDestination }
type build struct{}

// All returns the destinations of this build.
func All() load.Drivers {
	all, b := load.Drivers{}, any(build{})
	if with, ok := b.(interface{ rookery() load.Driver }); ok {
		all[load.Rookery] = with.rookery()
	}
	if with, ok := b.(interface{ postgres() load.Driver }); ok {
		all[load.PostgreSQL] = with.postgres()
	}
	if with, ok := b.(interface{ mysql() load.Driver }); ok {
		all[load.MySQL] = with.mysql()
	}
	if with, ok := b.(interface{ sqlserver() load.Driver }); ok {
		all[load.SQLServer] = with.sqlserver()
	}
	if with, ok := b.(interface{ parquet() load.Driver }); ok {
		all[load.Parquet] = with.parquet()
	}
	if with, ok := b.(interface{ elasticsearch() load.Driver }); ok {
		all[load.Elasticsearch] = with.elasticsearch()
	}
	if with, ok := b.(interface{ kafka() load.Driver }); ok {
		all[load.Kafka] = with.kafka()
	}
	if with, ok := b.(interface{ rabbitmq() load.Driver }); ok {
		all[load.RabbitMQ] = with.rabbitmq()
	}
	return all
}
