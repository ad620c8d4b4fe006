package feed_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// A consumer mirrors two collections with their counters and time series, as an ETL task does, and
// commits the position with each batch. Ownership moves between replicas that lag and get lost. In
// the end the mirror must equal the database.
func TestModel_MirrorEqualsDatabase(t *testing.T) {
	seeds := *seedsFlag / 3
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		if !t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { newMirrorModel(t, seed).run() }) }) {
			return
		}
	}
}

// mirroredDoc is the consumer's copy of a document. Its keys are "body", counter names (which start
// with "c"), and the timestamps of time series entries (prefixed with "s").
type mirroredDoc map[string]string

// mirrorModel is a model (see model_test.go) whose consumer maintains mirror, a copy of the
// source's documents by ID. Documents in the collection Third are outside the source.
type mirrorModel struct {
	*model
	mirror map[string]mirroredDoc
}

// newMirrorModel returns the model for a seed. Every third seed sets PositionBytes to 1, which
// selects the smallest size limit for positions.
func newMirrorModel(t *testing.T, seed uint64) *mirrorModel {
	t.Helper()
	m := &model{group: newGroup(t, 3), rand: rand.New(rand.NewPCG(seed, 1)), docCount: []int{2, 8}[seed%2]}
	m.source = feed.Source{Collections: []string{"items", "Others"}, Deletes: true, Counters: true, TimeSeries: true, PositionBytes: []int{0, 0, 1}[seed%3]}
	m.cursor = m.replicas[0].openCursor(m.source, "")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(strings.Join(m.trace, "\n"))
		}
	})
	return &mirrorModel{model: m, mirror: map[string]mirroredDoc{}}
}

// run performs random actions, replicates and delivers everything, and compares the mirror with the
// owner's documents. Finally it checks that no replica would repeat an extension row from the saved
// position.
func (m *mirrorModel) run() {
	actions := []func(){
		m.put, m.put, m.delete, m.changeCounter, m.changeCounter, m.changeCounter, m.changeSeries, m.changeSeries,
		m.changeSeries, m.deliver, m.deliver, m.deliver, m.follow, m.moveOwnership,
	}
	if m.rand.IntN(3) == 0 {
		actions = append(actions, m.chooseConflictPolicy)
	}
	actions = append(actions, slices.Repeat([]func(){m.send}, 8)...)
	for range 40 + m.rand.IntN(200) { // vary the length, because later writes can mask a missed row
		actions[m.rand.IntN(len(actions))]()
	}
	m.converge()
	m.deliverSome(noLimit)
	m.cursor.r.view(func(tx *storage.ReadTx) {
		for i := range m.docCount {
			id := fmt.Sprint("docs/", i)
			if _, inConflict, _ := m.cursor.r.Store().ChangeFeed().ConflictStep(tx, "", id); inConflict {
				continue
			}
			want := mirroredDoc{}
			if doc, ok, err := m.cursor.r.Store().Get(tx, id); ok && doc.Collection != "Third" {
				want["body"] = string(doc.Data.Text())
				m.copyCounters(tx, id, want)
				m.copyEntries(tx, id, want, timeseries.InstantMin, timeseries.InstantMax)
			} else {
				must(m.t, err)
			}
			if !maps.Equal(m.mirror[id], want) && !m.wasNeverInSource(tx, id) {
				m.t.Errorf("the copy of %s is %v, want %v", id, m.mirror[id], want)
			}
		}
	})
	m.sync()
	m.savedPosition = m.cursor.position()
	for _, r := range m.replicas {
		for _, row := range r.openCursor(m.source, m.savedPosition).read(noLimit) {
			if row.ExtensionChange != nil && !m.degraded && changevector.ContainsLocalWrites(r.knownVector(), m.cursor.r.knownVector()) {
				m.t.Errorf("at the end, replica %s delivers %s %+v again, want no repeats", r.tag, row.ID, row.ExtensionChange)
			}
		}
	}
}

// wasNeverInSource reports whether the owner has only ever stored the document in a collection
// outside the source. Only a replica that stored the document in a source collection can report its
// departure. This owner therefore cannot make the consumer delete a copy that an earlier owner
// delivered, and the test tolerates such a copy.
func (m *mirrorModel) wasNeverInSource(tx storage.Tx, id string) bool {
	_, inSource, err := m.cursor.Get(tx, id, 0)
	must(m.t, err)
	step, _, err := m.cursor.r.Store().ChangeFeed().DocumentStep(tx, "", id)
	must(m.t, err)
	return !inSource && step.InCollection("third")
}

// put writes a document, and occasionally moves it to another collection.
func (m *mirrorModel) put() {
	r, id, collection := m.anyReplica(), m.anyID(), []string{"Items", "Items", "Others", "Third"}[m.rand.IntN(4)]
	put := func() error {
		return r.Do(m.t.Context(), &database.Put{In: docstore.Put{ID: id, Data: newDocument(collection, len(m.trace))}})
	}
	m.elapsed.Add(1000)
	err := put()
	if err != nil && m.rand.IntN(3) == 0 {
		r.delete(id)
		err = put()
	}
	m.logf("%s puts %s in %s: %v", r.tag, id, collection, err)
}

func (m *mirrorModel) changeCounter() {
	r, id := m.anyReplica(), m.anyID()
	op := counter.Op{
		Kind: []counter.OpKind{counter.Increment, counter.Increment, counter.Increment, counter.Delete}[m.rand.IntN(4)],
		Name: fmt.Sprint("c", m.rand.IntN(2)), Value: 1,
	}
	m.logf("%s changes %s %+v: %v", r.tag, id, op, r.Do(m.t.Context(), &database.ChangeCounters{ID: id, Ops: []counter.Op{op}}))
}

// changeSeries appends an entry to the series "s", or deletes a range from it. Entries have one of
// six timestamps, the multiples of 1<<34 from 0 to 5<<34.
func (m *mirrorModel) changeSeries() {
	// so far apart that the entries are in different segments
	r, at := m.anyReplica(), timeseries.Instant(m.rand.IntN(6))<<34
	change := bundle.SeriesChange{ID: m.anyID(), Name: "s"}
	if m.rand.IntN(4) == 0 {
		change.Deletes = []bundle.SeriesRange{{From: at, To: at + 1<<34}}
	} else {
		change.Appends = []timeseries.Entry{{At: at, Values: []float64{float64(len(m.trace))}}}
	}
	m.logf("%s changes %+v: %v", r.tag, change, r.Do(m.t.Context(), &database.ChangeSeries{In: change}))
}

// moveOwnership assigns the task to a random replica. Occasionally the previous owner is lost, and
// replaced by an empty replica.
func (m *mirrorModel) moveOwnership() {
	if old := m.cursor.r; !m.degraded && m.rand.IntN(8) == 0 {
		m.sync() // replicate first, or the mirror would keep writes that are lost with the old owner
		m.degraded = true
		i := slices.Index(m.replicas, old)
		m.replicas[i] = m.newReplica(old.tag, memfs.New())
		m.replicas[(i+1)%3].send(m.replicas[i], noLimit, true)
		m.logf("%s is lost", old.tag)
	}
	m.cursor = m.anyReplica().openCursor(m.source, m.savedPosition)
	m.logf("%s owns, and starts after %d", m.cursor.r.tag, m.cursor.StartsAfter())
}

func (m *mirrorModel) deliver() { m.deliverSome([]int{1, 3, noLimit, noLimit}[m.rand.IntN(4)]) }

func (m *mirrorModel) deliverSome(limit int) {
	m.cursor.r.view(func(tx *storage.ReadTx) {
		for row, err := range m.cursor.Read(tx) {
			must(m.t, err)
			m.apply(tx, row)
			m.logf("consumer applies %d %v %+v: %v", row.Etag, rowVersion(*row), row.ExtensionChange, m.mirror[row.ID])
			if m.cursor.Done(row.Etag); limit == 1 {
				break
			}
			limit--
		}
	})
	m.savedPosition = m.cursor.position()
}

// apply updates the mirror with a row, as an ETL task and its destination would:
//   - A delete removes the document.
//   - A document's own row, and an extension row that precedes it, set the body. If the collection
//     has changed, the copy starts empty.
//   - Any other extension row is ignored if the mirror lacks its document.
//   - A document's own row also replaces all counters, and removes the series if the document has
//     none.
//   - If the copy has no entries although the series was written before the row, the whole series
//     is copied, as with load.Series.Backfill.
//   - An extension row then sets its counters, or copies its range of the series. If entries may
//     have been deleted, that range is cleared first.
func (m *mirrorModel) apply(tx storage.Tx, row *feed.Row) {
	doc, extension := m.mirror[row.ID], row.ExtensionChange
	switch {
	case row.Deleted:
		delete(m.mirror, row.ID)
		return
	case extension == nil || extension.BeforeDocument:
		if doc == nil || !strings.Contains(doc["body"], row.Collection) {
			doc = mirroredDoc{}
		}
		m.mirror[row.ID], doc["body"] = doc, string(row.Data.Text())
	case doc == nil:
		return
	}
	isEntry := func(name, _ string) bool { return name[0] == 's' }
	if extension == nil {
		if maps.DeleteFunc(doc, func(name, _ string) bool { return name[0] == 'c' }); row.Extensions.TimeSeries == nil {
			maps.DeleteFunc(doc, isEntry)
		}
		m.copyCounters(tx, row.ID, doc)
	}
	if (extension == nil || extension.Series != "") && !slices.ContainsFunc(slices.Collect(maps.Keys(doc)), func(name string) bool { return isEntry(name, "") }) {
		missed, err := m.cursor.r.Store().SeriesWrittenBefore(tx, row.ID, "s", row.Etag)
		if must(m.t, err); missed {
			m.copyEntries(tx, row.ID, doc, timeseries.InstantMin, timeseries.InstantMax)
		}
	}
	if extension == nil {
		return
	}
	for _, c := range extension.Counters {
		if doc[c.Name] = fmt.Sprint(c.Total); !c.Parts.Live() {
			delete(doc, c.Name)
		}
	}
	if extension.Series != "" {
		for at := max(extension.From, 0); extension.MayHaveDeletes && at <= min(extension.To, 6<<34); at = (at>>34 + 1) << 34 {
			delete(doc, fmt.Sprint("s", int64(at)))
		}
		m.copyEntries(tx, row.ID, doc, extension.From, extension.To)
	}
}

// copyCounters copies the current counters of a document from the owner's database to doc.
func (m *mirrorModel) copyCounters(tx storage.Tx, id string, doc mirroredDoc) {
	for c, err := range m.cursor.r.Store().Counters(tx, id) {
		must(m.t, err)
		doc[c.Name] = fmt.Sprint(c.Total)
	}
}

// copyEntries copies the entries of a document's series in [from, to] from the owner's database to
// doc.
func (m *mirrorModel) copyEntries(tx storage.Tx, id string, doc mirroredDoc, from, to timeseries.Instant) {
	view, _, ok, err := m.cursor.r.Store().StoredSeries(tx, id, "s")
	if must(m.t, err); !ok {
		return
	}
	for e, err := range view.Range(from, to) {
		must(m.t, err)
		doc[fmt.Sprint("s", int64(e.At))] = fmt.Sprint(e.Values)
	}
}
