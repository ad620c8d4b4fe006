package etl_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

const modelDocuments = 24

// TestModel runs random writes, edits of the definition, resets, retries, owner changes and
// destination faults. In the end, each document must be at the destination in its current version,
// or be a dead letter. A fenced destination, which stores positions and rejects former owners, must
// get no version twice, and no version after a newer one. SEED=… replays one seed.
func TestModel(t *testing.T) {
	tiertest.MediumUnderRace(t)
	first, count := uint64(1), uint64(100)
	if testing.Short() {
		count = 2
	}
	if seed, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64); err == nil {
		first, count = seed, 1
	}
	for seed := first; seed < first+count && !t.Failed(); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			withNode(t, etl.Settings{DocumentsMax: 6, BackoffMax: 4 * time.Second, FailedThreshold: 1}, func(n *node) {
				m := &model{node: n, rand: rand.New(rand.NewPCG(seed, 1)), fenced: seed%4 != 0, resetTerms: map[string]uint64{}}
				m.run(rand.New(rand.NewPCG(seed, 2)), rand.New(rand.NewPCG(seed, 3)))
			})
		})
	}
}

// model is the state of TestModel for one seed. Its task has two transforms: "main" runs
// throwingScript, and "plain" has no script.
type model struct {
	*node
	rand       *rand.Rand
	fenced     bool
	writeCount int
	resetTerms map[string]uint64 // the term of the last reset of each transform
	// staleOwners holds the stop functions of Runs whose ownership was taken over.
	staleOwners []func() error
	acceptsLong bool // the destination accepts long values; guarded by the lock of the loadtest.Store
}

// run takes 100 random steps, stops all faults, and checks the result. faults and confirmFaults
// decide which calls to the destination and to Ownership.Confirm fail. They are separate from
// m.rand because the task's goroutines use them.
func (m *model) run(faults, confirmFaults *rand.Rand) {
	m.def.Transforms = append(m.def.Transforms, etldef.Transform{Name: "plain", Collections: []string{"Orders"}})
	m.destination.Configure(func(b *loadtest.Behavior) {
		b.Fenced, b.IdentifiesRefused = m.fenced, m.rand.IntN(2) == 0
		b.LoadsOthers = !m.fenced && m.rand.IntN(2) == 0
		b.StopsAtFirst = !b.LoadsOthers && m.rand.IntN(2) == 0
		b.Refuses = func(c *load.Change) bool { return !m.acceptsLong && isLong(c) }
		b.Fault = func(*load.Batch) loadtest.Fault {
			kinds := []loadtest.Fault{loadtest.Down, loadtest.Busy, loadtest.Hangs, loadtest.LostCommit, loadtest.LostCommit, loadtest.LostCommit}
			if i := faults.IntN(40); i < len(kinds) {
				return kinds[i]
			} else if i == len(kinds) && m.fenced { // only a fenced destination can reject a late load
				return loadtest.Late
			}
			return loadtest.NoFault
		}
	})
	m.start()
	for range 100 {
		m.withLock(func() { m.ownership.failConfirm = func() bool { return confirmFaults.IntN(20) == 0 } })
		m.step()
	}
	m.destination.Configure(func(b *loadtest.Behavior) { b.Fault = nil })
	m.withLock(func() { m.ownership.failConfirm = nil })
	for _, stop := range m.staleOwners {
		_ = stop()
	}
	advanceClock(time.Hour) // let hung calls time out
	m.checkState()
	if m.fenced {
		m.checkOnceAndInOrder()
	}
}

// step takes one random action, with the percentages that the thresholds give. In the order of the
// cases, it writes documents, deletes one, lets time pass, saves the progress, changes the owner,
// edits the definition, resets a transform, toggles whether the destination accepts long values, or
// retries all dead letters.
func (m *model) step() {
	randomID := func() string { return fmt.Sprint("orders/", m.rand.IntN(modelDocuments)) }
	switch action := m.rand.IntN(100); {
	case action < 35:
		for range 1 + m.rand.IntN(8) {
			m.writeCount++
			m.put(randomID(), fmt.Sprintf(`"N":%d,"Bad":%t,"Long":%t`, m.writeCount, m.rand.IntN(10) == 0, m.rand.IntN(5) == 0))
		}
	case action < 42:
		m.db.MustDo(&database.Delete{ID: randomID()})
	case action < 68:
		advanceClock(time.Duration(m.rand.IntN(5000)) * time.Millisecond)
	case action < 73:
		_ = m.ownership.Save(m.t.Context())
	case action < 81: // a takeover that the old owner has not noticed yet
		if m.staleOwners, m.stop = append(m.staleOwners, m.stop), nil; len(m.staleOwners) > 2 {
			_, m.staleOwners = m.staleOwners[0](), m.staleOwners[1:]
		}
		m.takeOver()
		m.start()
	case action < 85:
		m.editDefinition()
	case action < 87:
		transform := []string{"main", "plain"}[m.rand.IntN(2)]
		m.reset(transform, "")
		m.resetTerms[transform] = m.ownership.term
	case action < 92:
		m.destination.Configure(func(*loadtest.Behavior) { m.acceptsLong = !m.acceptsLong })
	default:
		m.retryAll()
	}
}

// editDefinition swaps the two transforms, and starts another Run in the same term. It first lets
// any abandoned load end, as the transaction of a closed connection would have.
func (m *model) editDefinition() {
	_ = m.stopRun()
	advanceClock(loadtest.LateBy)
	m.def.Transforms = []etldef.Transform{m.def.Transforms[1], m.def.Transforms[0]}
	m.start()
}

// checkState checks that, for each transform, each document either has a dead letter for its
// current version, or has that version at the destination. It ignores deliveries from before the
// transform's last reset.
func (m *model) checkState() {
	record := m.destination.Record()
	record.Deliveries = slices.DeleteFunc(record.Deliveries, func(d loadtest.Delivery) bool { return d.At.Term < m.resetTerms[d.Transform] })
	m.db.MustView(func(tx *storage.ReadTx) error {
		for _, transform := range []string{"main", "plain"} {
			latest := record.Latest(transform)
			for i := range modelDocuments {
				id := fmt.Sprint("orders/", i)
				d, exists, err := m.db.Store().Get(tx, id)
				m.must(err)
				letter, failed, err := m.deadLetterList().Get(tx, deadletter.Key{ID: id, Script: transform})
				m.must(err)
				if failed && (!exists || !letter.Dead || letter.ChangeVector != d.ChangeVector) {
					m.t.Errorf("%s has the dead letter %+v, want none, or one for the current version that awaits no retry", id, letter)
				}
				if got := latest[id].ChangeVector; !failed && got != d.ChangeVector {
					m.t.Errorf("%s has the version %q and no dead letter, but transform %s last delivered %q; want the current version", id, d.ChangeVector, transform, got)
				}
			}
		}
		return nil
	})
	if s := m.status(); s.State != etl.Idle {
		m.t.Errorf("final status = %+v, want Idle", s)
	}
}

// checkOnceAndInOrder checks that the versions of each document arrived in strictly increasing
// order. A reset sends documents again, so it checks each transform and each Mark.Epoch separately.
// It identifies a version by the etag in its change vector.
func (m *model) checkOnceAndInOrder() {
	last := map[string]int{}
	for _, d := range m.destination.Record().Deliveries {
		var mark etl.Mark
		m.must(json.Unmarshal([]byte(d.At.Position), &mark))
		var etag int
		_, err := fmt.Sscanf(d.ChangeVector, "A:%d-", &etag)
		m.must(err)
		key := d.Transform + " " + mark.Epoch + " " + d.ID
		if etag <= last[key] {
			m.t.Errorf("%s: version %d arrived after version %d, in load %d of term %d; want each version once, in order", key, etag, last[key], d.At.Number, d.At.Term)
		}
		last[key] = etag
	}
}
