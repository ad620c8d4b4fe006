package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rookery"
)

func (includedDrivers) rookery() load.Driver { return rookery.New }
