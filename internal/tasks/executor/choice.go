package executor

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// Freshness says how long a query waits for an index that has not taken in all that is written.
type Freshness struct {
	Wanted bool          // otherwise it does not wait
	Most   time.Duration // after which it takes what there is
}

// await waits until the index has all that is written now; fresh is false when that took too long.
func (f Freshness) await(ctx context.Context, x *index.Index) (fresh bool, err error) {
	if !f.Wanted {
		return false, nil
	}
	within, cancel := context.WithTimeout(ctx, f.Most)
	defer cancel()
	err = x.Wait(within)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return false, nil
	}
	return err == nil, err
}

// readIndex reads the index that answers, for the documents of past, or for the newest if that is nil. An index gives way to a wider or a newer one at any time, and
// then that one answers.
func (q *Query) readIndex(ctx context.Context, o *Opened, past *storage.ReadTx, read func(*index.Index) (*index.Reading, error)) {
	const triesMax = 10 // nobody replaces indexes faster than they are asked, unless something is wrong
	lacking := absence{past: past}
	defer lacking.reset()
	for tries := 0; tries < triesMax; {
		lacking.reset()
		var x *index.Index
		if x, o.err = q.chooseIndex(ctx, &lacking); lacking.empty {
			o.emptyName, o.collection = q.Plan.IndexName(), q.Plan.Collection()
			return
		}
		if o.err == nil {
			o.reading, o.err = read(x)
		}
		if o.err == nil && !lacking.holds() { // at most once for each field
			o.reading.Close()
			continue
		}
		if _, removed := errors.AsType[*index.RemovedError](o.err); !removed {
			break
		}
		tries++
	}
	o.narrow = len(lacking.paths) > 0
}

// chooseIndex returns the index that the query names, or one that has what it needs. That is made when there is none; then, and as long as it is new,
// the query waits for it: what a new index has is a small part of the answer. An empty collection gets none.
func (q *Query) chooseIndex(ctx context.Context, lacking *absence) (x *index.Index, err error) {
	set := q.Source.DB.Indexes()
	if q.Plan.Index() != "" {
		return set.Queried(q.Plan.Index())
	}
	need := *q.Plan.Need()
	if x = set.Covering(need); x == nil {
		if err := lacking.check(ctx, set, need); err != nil || lacking.empty {
			return nil, err
		}
		if x, err = q.provideIndex(ctx, need, lacking); err != nil {
			return nil, err
		}
	}
	if x.Built() && !x.IsTemporary() { // a temporary index stands in for a scan, which misses no write
		return x, nil
	}
	_, err = Freshness{Wanted: true, Most: WaitDefault}.await(ctx, x)
	return x, err
}

// provideIndex finds or makes an index for what the documents have of a need.
func (q *Query) provideIndex(ctx context.Context, need index.Need, lacking *absence) (*index.Index, error) {
	set := q.Source.DB.Indexes()
	anyAbsent, grouped := len(lacking.paths) > 0, len(need.GroupBy) > 0
	if grouped { // a group shows its keys and sums, whether documents have them or not
		lacking.paths = nil
	}
	need = need.Without(lacking.paths)
	x, missing := set.Find(need)
	if x != nil {
		return x, nil
	}
	if anyAbsent && (grouped || len(need.Fields) == 0) {
		if x, err := set.Provisional(need); x != nil || err != nil {
			return x, err
		}
	}
	if err := q.of.makeIndex(ctx, q.Source.DB, missing); err != nil {
		return nil, err
	}
	if x, missing = set.Find(need); x == nil {
		return nil, &index.RemovedError{Name: missing.Name}
	}
	return x, nil
}

// makeIndex has the cluster decide that there is to be an automatic index. When it returns, this node builds it. If the cluster cannot decide, the node
// scans the collection into a temporary index: a node that is cut off still answers queries.
func (e *Executor) makeIndex(ctx context.Context, db *database.DB, x *index.Automatic) error {
	if c := e.node.Cluster(); len(c.State().Nodes) > 1 && c.Leadership().Leader == "" {
		return db.Indexes().Provide(x)
	}
	within, cancel := context.WithTimeout(ctx, decisionMax)
	defer cancel()
	_, err := e.propose(within, state.PutIndexes{Name: db.Name(), Automatic: index.AutomaticByName(x)})
	_, cutOff := errors.AsType[*cluster.NoMajorityError](err)
	if cutOff || err != nil && within.Err() != nil && ctx.Err() == nil {
		return db.Indexes().Provide(x)
	}
	return err
}
