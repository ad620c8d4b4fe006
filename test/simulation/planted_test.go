//go:build planted

package simulation_test

import (
	"os"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

func init() { mutation.Plant(mutation.Fault(os.Getenv("ROOKERY_PLANTED"))) }
