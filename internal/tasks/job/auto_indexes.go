package job

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
)

// adoptionRetryDelay is the pause after a pass that proposed temporary indexes to the cluster. The
// next pass proposes them again if they are still temporary. Otherwise it looks for obsolete
// indexes, including any that the adopted indexes supersede.
const adoptionRetryDelay = 5 * time.Second

// autoIndexCleanup proposes the removal of auto-indexes that the database no longer needs. Each
// node decides from the queries that it has served; if two nodes agree, the second command has no
// effect. Each pass also drops this node's idle provisional indexes, which needs no proposal.
//
// Before it removes auto-indexes, the job asks the cluster to adopt the temporary indexes that this
// node built while it was partitioned, which makes them ordinary auto-indexes. That proposal waits
// for a leader.
var autoIndexCleanup = Job{
	Name: "AutoIndexCleanup", Placement: EachNode,
	FailureMessage: "failed to delete unused auto-indexes",
	Definitions: FromRecord("", func(o Options, _ []byte) (Plan, error) {
		var next time.Duration
		pass := func(ctx context.Context) (int64, error) {
			if err := o.DB.Indexes().DropUnusedProvisional(); err != nil {
				return 0, err
			}
			cmd := state.PutIndexes{Name: o.DB.Name()}
			if temporary := o.DB.Indexes().TemporaryDefinitions(); len(temporary) > 0 {
				cmd.Automatic, next = index.AutoDefinitionsJSON(temporary...), adoptionRetryDelay
			} else if cmd.Remove, next = o.DB.Indexes().ObsoleteAutoIndexes(); len(cmd.Remove) == 0 {
				return 0, nil
			}
			_, err := o.Cluster.Propose(ctx, cluster.Proposal{Command: cmd})
			if _, missing := errors.AsType[*state.DatabaseMissingError](err); missing {
				return 0, nil // the indexes are deleted with the database
			}
			if err != nil {
				return 0, err
			}
			return int64(len(cmd.Remove)), nil
		}
		return Plan{Pass: pass, NextDelay: func() time.Duration { return next }, Wake: o.DB.Indexes().BuiltSignal()}, nil
	}),
}
