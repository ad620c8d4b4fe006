//go:build !slim && !nosqlserver

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sqlserver"
)

func (includedDrivers) sqlserver() load.Driver { return sqlserver.New }
