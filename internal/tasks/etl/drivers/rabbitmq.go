//go:build !slim && !norabbitmq

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rabbitmq"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

func (build) rabbitmq() load.Driver { return rabbitmq.NewDestination }

func (build) rabbitmqConsumer() consume.Driver { return rabbitmq.NewConsumer }
