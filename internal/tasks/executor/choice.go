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

// Freshness specifies whether and how long a query waits for a stale index to catch up.
type Freshness struct {
	Wanted bool          // wait for non-stale results
	Most   time.Duration // after this time, the query uses the stale index
}

// waitForIndex waits until x has indexed everything that was written before the call. fresh is
// false if the wait timed out, or if f.Wait is false.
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

// readIndex chooses the index for the query, opens it with read, and stores the result in o. past
// is the document snapshot that the query reads, or nil for the latest. An index can be replaced by
// a wider or a newer one at any time; readIndex then retries with the replacement.
func (q *Query) readIndex(ctx context.Context, o *Opened, past *storage.ReadTx, read func(*index.Index) (*index.Reading, error)) {
	const triesMax = 10 // Indexes are not replaced faster than they can be opened, unless something is wrong.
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
		if o.err == nil && !lacking.holds() { // This happens at most once for each field.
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

// chooseIndex returns the index that the query names, or an auto-index that covers the query,
// creating one if necessary. The query waits for an auto-index until its initial build is complete,
// because a new index has only a small part of the results. No index is created for an empty
// collection.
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
	// Always wait for a temporary index: it replaces a scan, which would miss no write.
	if x.Built() && !x.IsTemporary() {
		return x, nil
	}
	_, err = Freshness{Wanted: true, Most: WaitDefault}.await(ctx, x)
	return x, err
}

// findOrCreateIndex finds or creates an index for the fields of need that are not absent.
func (q *Query) provideIndex(ctx context.Context, need index.Need, lacking *absence) (*index.Index, error) {
	set := q.Source.DB.Indexes()
	anyAbsent, grouped := len(lacking.paths) > 0, len(need.GroupBy) > 0
	if grouped { // A group has its keys and sums even if no document has those fields.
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

// createAutoIndex proposes an auto-index to the cluster. When it returns, this node is building the
// index. If the cluster cannot commit the proposal, the node scans the collection into a temporary
// index instead, so that a partitioned node can still serve queries.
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
