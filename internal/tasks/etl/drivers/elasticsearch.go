package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/elasticsearch"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

func (includedDrivers) elasticsearch() load.Driver { return elasticsearch.New }
