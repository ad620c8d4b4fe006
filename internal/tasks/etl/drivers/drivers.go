package drivers

import "github.com/rookerydb/rookery/internal/tasks/etl/load"

// includedDrivers has one method for each included driver. The methods for each system are in a
// file of their own, so that a build tag can exclude them. All and Consumers find out with type
// assertions which methods exist. For example:
//
//	func (includedDrivers) kafka() load.Driver { return kafka.NewDestination }
type includedDrivers struct{}

// All returns the destination drivers included in this build.
func All() load.Drivers {
	all, included := load.Drivers{}, any(includedDrivers{})
	if provider, ok := included.(interface{ rookery() load.Driver }); ok {
		all[load.Rookery] = provider.rookery()
	}
	if provider, ok := included.(interface{ postgres() load.Driver }); ok {
		all[load.PostgreSQL] = provider.postgres()
	}
	if provider, ok := included.(interface{ mysql() load.Driver }); ok {
		all[load.MySQL] = provider.mysql()
	}
	if provider, ok := included.(interface{ sqlserver() load.Driver }); ok {
		all[load.SQLServer] = provider.sqlserver()
	}
	if provider, ok := included.(interface{ parquet() load.Driver }); ok {
		all[load.Parquet] = provider.parquet()
	}
	if provider, ok := included.(interface{ elasticsearch() load.Driver }); ok {
		all[load.Elasticsearch] = provider.elasticsearch()
	}
	if provider, ok := included.(interface{ kafka() load.Driver }); ok {
		all[load.Kafka] = provider.kafka()
	}
	if provider, ok := included.(interface{ rabbitmq() load.Driver }); ok {
		all[load.RabbitMQ] = provider.rabbitmq()
	}
	return all
}
