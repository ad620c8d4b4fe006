package drivers

import "github.com/rookerydb/rookery/internal/tasks/etl/load"

// All returns the destinations of this build.
func All() load.Drivers {
	all := load.Drivers{}
	return all
}
