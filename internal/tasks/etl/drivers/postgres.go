//go:build !slim && !nopostgres

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/postgres"
)

func (includedDrivers) postgres() load.Driver { return postgres.New }
