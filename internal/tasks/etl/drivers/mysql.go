//go:build !slim && !nomysql

package drivers

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/mysql"
)

func (includedDrivers) mysql() load.Driver { return mysql.New }
