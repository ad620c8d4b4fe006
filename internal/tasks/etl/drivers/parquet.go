//go:build !slim && !noparquet

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/parquet"
)

func (includedDrivers) parquet() load.Driver { return parquet.New }
