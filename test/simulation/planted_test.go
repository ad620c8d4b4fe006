//go:build planted

package simulation_test

import (
	"os"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

// With the build tag "planted", the deliberate bug that ROOKERY_PLANTED names is active, to verify
// that the simulation finds it. See package mutation.
func init() { mutation.Plant(mutation.Fault(os.Getenv("ROOKERY_PLANTED"))) }
