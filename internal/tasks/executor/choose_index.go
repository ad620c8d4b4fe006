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
	Wait    bool          // wait for non-stale results
	Timeout time.Duration // after this time, the query uses the stale index
}

// timeout returns how long a query may wait.
func (f Freshness) timeout() time.Duration {
	if !f.Wait {
		return 0
	}
	return f.Timeout
}

// waitForIndex waits until idx has indexed everything that was written before the call. fresh is
// false if the wait timed out, or if f.Wait is false.
func (f Freshness) waitForIndex(ctx context.Context, idx *index.Index) (fresh bool, err error) {
	if !f.Wait {
		return false, nil
	}
	waitCtx, cancel := context.WithTimeout(ctx, f.Timeout)
	defer cancel()
	err = idx.Wait(waitCtx)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return false, nil
	}
	return err == nil, err
}

// readIndex chooses the index for the query, opens it with openSnapshot, and stores the result, or
// the error, in *opened. past is the document snapshot that the query reads, or nil for the latest.
// An index can be replaced at any time by one with more fields or a newer definition; readIndex
// then retries with the replacement.
func (q *Query) readIndex(ctx context.Context, opened *IndexSnapshot, past *storage.ReadTx, openSnapshot func(*index.Index) (*index.Snapshot, error)) {
	const triesMax = 10 // A retry is rarely needed twice in a row, so this many indicate a fault.
	absent := absentFields{snapshot: past}
	defer absent.reset()
	for tries := 0; tries < triesMax; {
		absent.reset()
		var idx *index.Index
		if idx, opened.err = q.chooseIndex(ctx, &absent); absent.isEmpty {
			opened.emptyIndexName, opened.emptyCollection = q.Plan.IndexName(), q.Plan.Collection()
			return
		}
		if opened.err == nil {
			if idx != q.createdIndex {
				idx.EndProbation()
			}
			opened.archived = idx.Archived()
			opened.scans, opened.err = q.waitForBuild(ctx, idx)
		}
		if opened.scans {
			return
		}
		if opened.err == nil {
			opened.snapshot, opened.err = openSnapshot(idx)
		}
		// A field that was absent has appeared in a document. Retry with that field indexed. This
		// happens at most once for each field, so it does not count as a try.
		if opened.err == nil && !absent.stillAbsent() {
			opened.snapshot.Close()
			continue
		}
		if _, removed := errors.AsType[*index.RemovedError](opened.err); !removed {
			break
		}
		tries++
	}
	opened.omitsFields = len(absent.paths) > 0
	if need := q.Plan.Requirements(); opened.err == nil && need != nil && len(need.GroupBy) > 0 {
		isExact, err := opened.snapshot.HasExactGroups(ctx)
		if err != nil || !isExact && !q.Page.ReturnIndexEntries && q.Plan.CanScan() {
			opened.snapshot.Close()
			opened.snapshot, opened.scans, opened.err = nil, err == nil, err
		}
	}
}

// waitForBuild waits for the first build of an auto-index, which until then has only a part of the
// results. If the build takes too long, it reports that the query must scan instead, or returns a
// *NotBuiltError if the query cannot do that.
func (q *Query) waitForBuild(ctx context.Context, idx *index.Index) (mustScan bool, err error) {
	// Always wait for a temporary index (see createAutoIndex). It takes the place of a scan of the
	// collection, and so must not miss any write.
	if q.Plan.Index() != "" || idx.InitialBuildDone() && !idx.IsTemporary() {
		return false, nil
	}
	progress, err := idx.BuildProgress()
	if err != nil {
		return false, err
	}
	isLarge := progress.Documents >= largeDocumentsMin
	if isLarge && idx == q.createdIndex {
		idx.StartProbation()
	}
	mayScan := !q.requiresIndex && !q.Page.ReturnIndexEntries
	wait := Freshness{Wait: true, Timeout: WaitDefault}
	switch {
	case q.requiresIndex:
	case !mayScan || !q.Plan.CanScan():
		mayScan, wait.Timeout = false, max(WaitDefault, q.Freshness.timeout())
	case isLarge && !q.Freshness.Wait && !progress.IsUsable, isLarge && idx == q.createdIndex && q.Plan.IsReport():
		return true, nil // A scan is never stale, and many times faster than the build.
	case q.Freshness.Wait:
		wait.Timeout = q.Freshness.Timeout
	case progress.IsStopped:
		return true, nil
	case progress.Documents >= scanDocumentsMin:
		wait.Timeout = min(buildWaitMax-idx.Age(), buildWaitMax)
	}
	if !progress.IsStopped && progress.Documents >= scanDocumentsMin {
		// The hints of the query need the profile, which can be built while the index works. They
		// report any error when they ask for it again.
		_, _ = q.Source.DB.Indexes().FieldPresence().LatestProfile(ctx, q.Plan.Collection(), q.execution.StartedAt)
	}
	if isFresh, err := wait.waitForIndex(ctx, idx); isFresh || err != nil || q.requiresIndex {
		return false, err
	}
	if mayScan {
		return true, nil
	}
	if progress, err = idx.BuildProgress(); err != nil || progress.IsUsable {
		return false, err
	}
	return false, &NotBuiltError{progress}
}

// chooseIndex returns the index that the query names, or an auto-index that covers the query,
// creating one if necessary. No index is created for an empty collection: chooseIndex then returns nil,
// and sets absent.isEmpty.
func (q *Query) chooseIndex(ctx context.Context, absent *absentFields) (idx *index.Index, err error) {
	set := q.Source.DB.Indexes()
	if q.Plan.Index() != "" {
		return set.IndexForQuery(q.Plan.Index())
	}
	need := *q.Plan.Requirements()
	if idx = set.FindCovering(need); idx != nil {
		return idx, nil
	}
	if err := absent.check(ctx, set, need); err != nil || absent.isEmpty {
		return nil, err
	}
	return q.findOrCreateIndex(ctx, need, absent)
}

// findOrCreateIndex finds or creates an index for the needed fields. It leaves out the absent
// fields, unless the query groups its results.
//
// If the query groups and has an absent field, or has only absent fields, findOrCreateIndex prefers
// creating a provisional index, which is local and short-lived, to proposing an auto-index to the
// cluster. If a newly created index has already been removed again, findOrCreateIndex returns an
// *index.RemovedError, which makes readIndex retry.
func (q *Query) findOrCreateIndex(ctx context.Context, need index.Requirements, absent *absentFields) (*index.Index, error) {
	set := q.Source.DB.Indexes()
	anyAbsent, grouped := len(absent.paths) > 0, len(need.GroupBy) > 0
	// A grouping query needs all its fields: a group has its keys and sums even if no document has
	// those fields.
	if grouped {
		absent.paths = nil
	}
	need = need.WithoutPaths(absent.paths)
	idx, missingDefinition := set.Find(need)
	if idx != nil {
		return idx, nil
	}
	if anyAbsent && (grouped || len(need.Fields) == 0) {
		if idx, err := set.EnsureProvisional(need); idx != nil || err != nil {
			return idx, err
		}
	}
	if err := q.executor.createAutoIndex(ctx, q.Source.DB, missingDefinition); err != nil {
		return nil, err
	}
	if idx, missingDefinition = set.Find(need); idx == nil {
		return nil, &index.RemovedError{Name: missingDefinition.Name}
	}
	q.createdIndex = idx
	return idx, nil
}

// createAutoIndex proposes an auto-index to the cluster. When it returns, this node is building the
// index. If the cluster cannot commit the proposal, the node scans the collection into a temporary
// index instead, so that a partitioned node can still serve queries.
func (e *Executor) createAutoIndex(ctx context.Context, db *database.DB, def *index.AutoDefinition) error {
	if c := e.node.Cluster(); len(c.State().Nodes) > 1 && c.Leadership().Leader == "" {
		return db.Indexes().CreateTemporary(def)
	}
	proposeCtx, cancel := context.WithTimeout(ctx, indexProposalTimeout)
	defer cancel()
	_, err := e.propose(proposeCtx, state.PutIndexes{Name: db.Name(), Automatic: index.AutoDefinitionsJSON(def)})
	_, noQuorum := errors.AsType[*cluster.NoMajorityError](err)
	if noQuorum || err != nil && proposeCtx.Err() != nil && ctx.Err() == nil {
		return db.Indexes().CreateTemporary(def)
	}
	return err
}
