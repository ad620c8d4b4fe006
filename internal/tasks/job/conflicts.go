package job

import (
	"time"

	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// conflictResolution resolves conflicts as the database is configured. Those that are not kept for it are resolved when the second version arrives.
var conflictResolution = Job{
	Name: "ConflictResolution", Place: OneNode, Member: "ConflictSolverConfig",
	Refused: "failed to apply the configuration of conflict resolution",
	Failed:  "conflicts not resolved",
	Plan: func(o Options, text []byte) (Plan, error) {
		c, err := resolution.Parse(text)
		if err != nil || c == nil {
			return Plan{}, err
		}
		return Plan{Every: 250 * time.Millisecond, Pass: (&resolution.Resolver{DB: o.DB, Config: c}).Pass}, nil
	},
}
