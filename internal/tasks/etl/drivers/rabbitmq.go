//go:build !slim && !norabbitmq

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rabbitmq"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

func (includedDrivers) rabbitmq() load.Driver { return rabbitmq.NewDestination }

func (includedDrivers) rabbitmqConsumer() consume.Driver { return rabbitmq.NewConsumer }
