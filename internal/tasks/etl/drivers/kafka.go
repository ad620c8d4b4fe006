//go:build !slim && !nokafka

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/kafka"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

func (includedDrivers) kafka() load.Driver { return kafka.NewDestination }

func (includedDrivers) kafkaConsumer() consume.Driver { return kafka.NewConsumer }
