package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rookery"
)

func (build) rookery() load.Driver { return rookery.New }
