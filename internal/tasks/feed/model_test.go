package feed_test

import (
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

var seedsFlag = flag.Uint64("seeds", 150, "how many seeds TestModel runs")

// Three replicas accept writes, exchange them in partial batches both directly and by relay, and
// are lost permanently. Ownership of a task moves between them, and its consumer handles rows in
// any order. In the end the consumer must have handled the latest version of each document, and no
// row covered by a saved position may have been delivered again.
func TestModel(t *testing.T) { runModels(t, func(*model) {}) }

// The same holds if each owner reads with shortlists that omit about half of the rows, and the
// final position covers those rows too.
func TestModel_WithShortlists(t *testing.T) {
	runModels(t, func(m *model) {
		if !m.source.Revisions {
			m.omitted = map[docVersion]bool{}
			m.startScanner()
		}
	})
}

func runModels(t *testing.T, prepare func(*model)) {
	t.Helper()
	tiertest.SkipUnderRace(t)
	seeds := *seedsFlag
	if testing.Short() {
		seeds = 6
	}
	for seed := range seeds {
		run := func(t *testing.T) {
			t.Helper()
			m := newModel(t, seed)
			prepare(m)
			m.run()
		}
		if !t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { synctest.Test(t, run) }) {
			return
		}
	}
}

// model is the state of one random run: three replicas, the cursor of the task's current owner, and
// the history of its consumer. A version is handled once the consumer has called Done for it, and
// confirmed once a position has been saved after that. Documents are chosen from docCount IDs.
type model struct {
	*group
	rand     *rand.Rand
	source   feed.Source
	docCount int

	cursor        cursor
	inFlightRows  []feed.Row
	unsaved       []feed.Row // done, but not yet covered by a saved position
	savedPosition string

	clusterTxs []*database.ApplyClusterTx
	// a replica was lost, and the others may not have converged since; no further replica is lost
	// until they have
	degraded bool

	written   map[string]bool // change vectors of all puts
	handled   map[docVersion]bool
	confirmed map[docVersion]*feed.Cursor // for each confirmed version, the cursor that delivered it
	readAt    map[int64]int               // by etag, the trace line at which the cursor read the row
	latest    map[string]delivery         // latest confirmed delivery of each document
	trace     []string

	seenFlags map[docVersion]docstore.Flags // the flags of all deliveries of each version
	omitted   map[docVersion]bool           // the versions that a shortlist has omitted; nil without shortlists
}

// startScanner makes the current cursor read with shortlists. They omit the documents whose content
// has an even checksum, so all replicas omit the same versions.
func (m *model) startScanner() {
	after := m.cursor.StartsAfter() + int64(m.rand.IntN(3))
	scanner := feed.NewScanner(m.cursor.r.DB, m.source, after)
	var etags []int64
	m.cursor.shortlist = func() feed.Shortlist {
		_, err := scanner.Scan(1+m.rand.IntN(20), func(row *feed.Row, isOptional bool) {
			if isOptional && !row.Deleted && crc32.ChecksumIEEE(row.Data)%2 == 0 {
				m.omitted[rowVersion(*row)] = true
			} else {
				etags = append(etags, row.Etag)
			}
		})
		must(m.t, err)
		return scanner.Shortlist(after, etags)
	}
}

// docVersion identifies a version of a document.
type docVersion struct {
	id, vector string
	deleted    bool
}

// delivery is the change vector of a delivered row, and the line of the trace at which it was read.
type delivery struct {
	vector    string
	traceLine int
}

func rowVersion(row feed.Row) docVersion { return docVersion{row.ID, row.ChangeVector, row.Deleted} }

func newModel(t *testing.T, seed uint64) *model {
	t.Helper()
	m := &model{
		group: newGroup(t, 3), rand: rand.New(rand.NewPCG(seed, 0)), docCount: []int{6, 40}[seed%2], readAt: map[int64]int{},
		latest: map[string]delivery{}, written: map[string]bool{}, handled: map[docVersion]bool{},
		confirmed: map[docVersion]*feed.Cursor{}, seenFlags: map[docVersion]docstore.Flags{},
	}
	m.source = []feed.Source{
		{Collection: "items"}, {Collection: "Items", Deletes: true}, {Deletes: true}, {Collection: "Items"}, {Collection: "Items", Revisions: true},
	}[seed%5]
	for _, r := range m.replicas {
		m.enableRevisionsIfNeeded(r)
	}
	m.cursor = m.replicas[0].openCursor(m.source, "")
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%+v\n%s", m.source, strings.Join(m.trace, "\n"))
		}
	})
	return m
}

func (m *model) enableRevisionsIfNeeded(r *replica) {
	if m.source.Revisions {
		r.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
	}
}

func (m *model) logf(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

func (m *model) anyReplica() *replica { return m.replicas[m.rand.IntN(len(m.replicas))] }

func (m *model) anyID() string { return fmt.Sprint("docs/", m.rand.IntN(m.docCount)) }

func (m *model) run() {
	actions := []struct {
		weight int
		run    func()
	}{
		{24, m.put},
		{5, m.delete},
		{4, m.increment},
		{2, m.addClusterTx},
		{4, m.applyClusterTx},
		{2, m.skipEtags},
		{5, m.startEpoch},
		{1, m.chooseConflictPolicy},
		{30, m.send},
		{12, m.read},
		{14, m.handle},
		{10, m.save},
		{1, m.rewind},
		{3, m.follow},
		{4, m.moveOwnership},
		{1, m.converge},
	}
	var choices []func()
	for _, act := range actions {
		choices = append(choices, slices.Repeat([]func(){act.run}, act.weight)...)
	}
	for range 400 {
		choices[m.rand.IntN(len(choices))]()
	}
	m.moveOwnership()
	m.finish()
}

func (m *model) put() {
	r, id, collection := m.anyReplica(), m.anyID(), []string{"Items", "Items", "Items", "Others"}[m.rand.IntN(4)]
	cmd := &database.Put{In: docstore.Put{ID: id, Data: newDocument(collection, len(m.trace))}}
	err := r.Do(m.t.Context(), cmd)
	if other, ok := errors.AsType[*docstore.CollectionMismatchError](err); ok {
		collection = other.Existing
		cmd.In.Data = newDocument(collection, len(m.trace))
		r.mustDo(cmd)
	} else {
		must(m.t, err)
	}
	m.written[cmd.Out.ChangeVector] = true
	m.logf("%s puts %s in %s: %s", r.tag, id, collection, cmd.Out.ChangeVector)
}

func (m *model) delete() {
	r, id := m.anyReplica(), m.anyID()
	r.delete(id)
	m.logf("%s deletes %s", r.tag, id)
}

// increment changes a counter, which makes other replicas rewrite the document under the same
// vector.
func (m *model) increment() {
	r, id := m.anyReplica(), m.anyID()
	err := r.Do(m.t.Context(), &database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: fmt.Sprint("c", m.rand.IntN(4)), Value: 1}}})
	m.logf("%s increments %s: %v", r.tag, id, err)
}

// addClusterTx appends to m.clusterTxs a cluster-wide transaction that writes one or two of the
// documents decided/0 to decided/5. No replica has applied it yet. "decisions0000000000000" is the
// ID under which all these transactions appear in change vectors.
func (m *model) addClusterTx() {
	d := &database.ApplyClusterTx{Tx: docstore.ClusterTx{Index: int64(len(m.clusterTxs) + 1), ID: "decisions0000000000000", At: m.now()}}
	for i := range 1 + m.rand.IntN(2) {
		d.Writes = append(d.Writes, database.ClusterTxWrite{ID: fmt.Sprint("decided/", 2*m.rand.IntN(3)+i), Data: newDocument("Items", len(m.trace))})
	}
	m.clusterTxs = append(m.clusterTxs, d)
}

func (m *model) applyClusterTx() { m.applyNextClusterTx(m.anyReplica()) }

// applyNextClusterTx applies to r the first of m.clusterTxs that it lacks, and reports whether
// there was one.
func (m *model) applyNextClusterTx(r *replica) bool {
	last, err := r.LastClusterTx("decisions0000000000000")
	if must(m.t, err); int(last) < len(m.clusterTxs) {
		r.mustDo(m.clusterTxs[last])
		m.logf("%s applies cluster transaction %d", r.tag, last+1)
	}
	return int(last) < len(m.clusterTxs)
}

// skipEtags advances a replica's etag by 2,000. It makes the replica believe that an earlier
// replica with the same node tag had reached that etag, and a replica continues after the etags of
// such a predecessor.
func (m *model) skipEtags() {
	r := m.anyReplica()
	stats, err := r.Stats()
	must(m.t, err)
	r.mustDo(&database.ReplicationBatch{Source: "none", Known: changevector.Vector{}.With(r.tag, stats.Documents.LastEtag+2000, "predecessor00000000000")})
}

func (m *model) startEpoch() {
	r := m.anyReplica()
	m.logf("epoch on %s", r.tag)
	r.mustDo(startEpochCommand(changevector.NewEpochID(r.ID(), m.rand)))
}

// startEpochCommand is a command that makes a replica write under a new ID.
type startEpochCommand string

func (id startEpochCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	written, err := store.WrittenVector(tx)
	if err != nil {
		return err
	}
	last := written.Latest(store.LastWriter())
	return store.EndEpoch(tx, last, docstore.Epoch{ID: string(id), After: last.Etag + 1000})
}

func (startEpochCommand) SizeBytes() int { return 0 }

func (startEpochCommand) Traits() database.Traits { return database.Ordinary }

// chooseConflictPolicy randomly makes a replica either keep all conflicts open or resolve them as
// they arrive.
func (m *model) chooseConflictPolicy() {
	r, keeps := m.anyReplica(), m.rand.IntN(2) == 0
	r.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.KeptConflicts = &docpolicy.KeptConflicts{All: keeps}
	})
	m.logf("%s keeps conflicts: %t", r.tag, keeps)
}

func (m *model) send() {
	if from, to := m.anyReplica(), m.anyReplica(); from != to {
		limit, relay := []int{1, 3, noLimit}[m.rand.IntN(3)], m.rand.IntN(3) == 0
		if from.send(to, limit, relay) {
			m.logf("%s sends %d to %s, relays: %t", from.tag, limit, to.tag, relay)
		}
	}
}

func (m *model) converge() {
	m.sync()
	m.degraded = false
	m.logf("all replicas converged")
}

func (m *model) read() { m.readSome([]int{1, 2, 5, 100}[m.rand.IntN(4)]) }

func (m *model) readSome(limit int) {
	for _, row := range m.cursor.read(limit) {
		m.logf("read %d %v %v", row.Etag, rowVersion(row), row.Flags)
		// A row that the replica rewrites under the same vector is delivered again by the same
		// cursor. A delete caused by a move to another collection may be too, because its vector
		// belongs to a document in another collection.
		m.seenFlags[rowVersion(row)] |= row.Flags // a rewrite may also remove the last counter
		isRewritten := m.seenFlags[rowVersion(row)]&(docstore.HasCounters|docstore.HasRevisions) != 0
		if confirmedBy := m.confirmed[rowVersion(row)]; confirmedBy != nil && !(confirmedBy == m.cursor.Cursor && isRewritten) && !m.isDeparture(row) {
			m.t.Fatalf("%v was confirmed, but delivered again", rowVersion(row))
		}
		m.inFlightRows, m.readAt[row.Etag] = append(m.inFlightRows, row), len(m.trace)
	}
}

// isDeparture reports whether row is a delete only because its document has moved to another
// collection.
func (m *model) isDeparture(row feed.Row) (left bool) {
	m.cursor.r.view(func(tx *storage.ReadTx) {
		step, _, err := m.cursor.r.Store().ChangeFeed().DocumentStep(tx, m.source.Collection, row.ID)
		must(m.t, err)
		left = row.Deleted && step.Kind == docstore.StepMovedOut
	})
	return left
}

// handle closes a few rows, usually the oldest. Rows whose documents have changed may be dropped.
func (m *model) handle() {
	for n := 1 + m.rand.IntN(6); n > 0 && len(m.inFlightRows) > 0; n-- {
		i := m.rand.IntN(len(m.inFlightRows)) * m.rand.IntN(2)
		row := m.inFlightRows[i]
		m.inFlightRows = slices.Delete(m.inFlightRows, i, i+1)
		m.cursor.r.view(func(tx *storage.ReadTx) {
			current, ok, err := m.cursor.Get(tx, row.ID, row.Etag)
			if must(m.t, err); (!ok || current.Etag != row.Etag) && m.rand.IntN(4) > 0 {
				m.cursor.Drop(row.Etag)
				m.logf("drop %d", row.Etag)
				return
			}
			m.cursor.Done(row.Etag)
			m.handled[rowVersion(row)], m.unsaved = true, append(m.unsaved, row)
			m.logf("done %d", row.Etag)
		})
	}
}

// save saves the cursor's position, which confirms all rows that are done.
func (m *model) save() {
	m.savedPosition = m.cursor.position()
	for _, row := range m.unsaved {
		m.confirmed[rowVersion(row)] = m.cursor.Cursor
		if at := m.readAt[row.Etag]; at > m.latest[row.ID].traceLine {
			m.latest[row.ID] = delivery{row.ChangeVector, at}
		}
	}
	m.unsaved = nil
	m.logf("saved %s", feed.ChangeVector(m.savedPosition))
}

func (m *model) rewind() {
	m.cursor.Rewind()
	m.inFlightRows = nil
	m.logf("rewind")
}

// follow lets a random replica write a bookmark for the saved position, as its Follower would.
func (m *model) follow() {
	r := m.anyReplica()
	must(m.t, feed.FollowOnce(m.t.Context(), r.DB, feed.Task{Name: "task", Source: m.source, Position: m.savedPosition}))
	m.logf("%s follows", r.tag)
}

// moveOwnership assigns the task to a random replica. Often the previous owner is lost and replaced
// by an empty replica.
func (m *model) moveOwnership() {
	if old := m.cursor.r; !m.degraded && m.rand.IntN(2) == 0 {
		m.degraded = true
		i := slices.Index(m.replicas, old)
		m.replicas[i] = m.newReplica(old.tag, memfs.New())
		m.enableRevisionsIfNeeded(m.replicas[i])
		m.replicas[(i+1)%3].send(m.replicas[i], noLimit, true)
		m.logf("%s is lost", old.tag)
	}
	m.cursor, m.inFlightRows, m.unsaved = m.anyReplica().openCursor(m.source, m.savedPosition), nil, nil
	m.logf("%s owns, and starts after %d", m.cursor.r.tag, m.cursor.StartsAfter())
	if m.omitted != nil {
		m.startScanner()
	}
	// Forget the confirmed versions that the new owner lacks. A real acknowledgment would have
	// waited until the live replicas had them.
	known := m.cursor.r.knownVector()
	maps.DeleteFunc(m.confirmed, func(s docVersion, _ *feed.Cursor) bool {
		return !changevector.ContainsLocalWrites(known, parseVector(s.vector))
	})
}

func (r *replica) knownVector() (v changevector.Vector) {
	r.view(func(tx *storage.ReadTx) {
		known, err := r.Store().KnownVector(tx)
		must(r.g.t, err)
		authored, err := r.Store().AuthoredVector(tx)
		must(r.g.t, err)
		v = changevector.Merge(known, authored)
	})
	return v
}

// finish replicates everything, handles all remaining rows, and compares the owner's documents with
// the handled versions. It then checks that no replica would deliver a handled version again from
// the final position.
func (m *model) finish() {
	for _, r := range m.replicas {
		for more := true; more; {
			more = m.applyNextClusterTx(r)
		}
	}
	m.converge()
	for m.readSome(noLimit); len(m.inFlightRows) > 0; {
		m.handle()
	}
	m.save()
	for _, row := range m.cursor.r.openCursor(m.source, "").read(noLimit) {
		if m.omitted[rowVersion(row)] {
			continue
		}
		if last := m.latest[row.ID].vector; last != "" && !m.source.Revisions && !m.isDeparture(row) &&
			changevector.Compare(parseVector(last), parseVector(row.ChangeVector)) == changevector.Before {
			m.t.Errorf("the consumer is left with %s instead of %v", last, rowVersion(row))
		}
		if !m.handled[rowVersion(row)] && !(m.isDeparture(row) && m.handledDeleteAfterEachVersion(row.ID)) && !m.isLateRevision(row) {
			m.t.Errorf("the consumer never handled %v, want every current version handled", rowVersion(row))
		}
	}
	m.sync()
	m.save()
	for _, r := range m.replicas {
		for _, row := range r.openCursor(m.source, m.savedPosition).read(noLimit) {
			isHandled := m.handled[rowVersion(row)] || m.omitted[rowVersion(row)]
			if m.cursor.r = r; isHandled && !m.isDeparture(row) && changevector.ContainsLocalWrites(r.knownVector(), parseVector(row.ChangeVector)) {
				m.t.Errorf("at the end, replica %s delivers %v again, want no repeats", r.tag, rowVersion(row))
			}
		}
	}
}

// handledDeleteAfterEachVersion reports whether every handled version of a document was followed by
// a handled delete. It is used for departures, which cannot be looked up in m.handled, because the
// vector of a departure changes with the document.
func (m *model) handledDeleteAfterEachVersion(id string) bool {
	for put := range m.handled {
		followed := put.id != id || put.deleted
		for deletion := range m.handled {
			followed = followed || deletion.id == id && deletion.deleted && changevector.Compare(parseVector(deletion.vector), parseVector(put.vector)) != changevector.Before
		}
		if !followed {
			return false
		}
	}
	return true
}

// isLateRevision reports whether row is a revision that was created afterwards for a resolved
// conflict. Its vector has only earlier writes, so a position may have covered it before it
// existed.
func (m *model) isLateRevision(row feed.Row) (late bool) {
	m.cursor.r.view(func(tx *storage.ReadTx) {
		step, ok, err := m.cursor.r.Store().ChangeFeed().RevisionStep(tx, row.ID, row.Etag, "", revision.AllTypes)
		must(m.t, err)
		late = m.source.Revisions && ok && step.Flags()&docrow.Late != 0 && !m.written[row.ChangeVector]
	})
	return late
}

func parseVector(text string) changevector.Vector {
	v, _ := changevector.Parse(text) // vectors of rows are always valid
	return v
}
