package job

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
)

// afterAdoption is the pause after a pass that proposed temporary indexes. The next one tries again, or finds the indexes that they supersede.
const afterAdoption = 5 * time.Second

// autoIndexCleanup has the cluster remove automatic indexes that the database does not need any more. Each node does so by the queries that it has answered; where two agree, the second
// command changes nothing. Before that, it has the cluster adopt the temporary indexes that the node built while it was cut off, which waits for a leader.
var autoIndexCleanup = Job{
	Name: "AutoIndexCleanup", Place: EachNode,
	Failed: "failed to delete unused auto-indexes",
	Tasks: FromRecord("", func(o Options, _ []byte) (Plan, error) {
		var next time.Duration
		pass := func(ctx context.Context) (int64, error) {
			if err := o.DB.Indexes().DropProvisional(); err != nil {
				return 0, err
			}
			cmd := state.PutIndexes{Name: o.DB.Name()}
			if temporary := o.DB.Indexes().Temporary(); len(temporary) > 0 {
				cmd.Automatic, next = index.AutomaticByName(temporary...), afterAdoption
			} else if cmd.Remove, next = o.DB.Indexes().Obsolete(); len(cmd.Remove) == 0 {
				return 0, nil
			}
			_, err := o.Cluster.Propose(ctx, cluster.Proposal{Command: cmd})
			if _, missing := errors.AsType[*state.DatabaseMissingError](err); missing {
				return 0, nil // its indexes go with it
			}
			if err != nil {
				return 0, err
			}
			return int64(len(cmd.Remove)), nil
		}
		return Plan{Pass: pass, Next: func() time.Duration { return next }, Wake: o.DB.Indexes().Built()}, nil
	}),
}
