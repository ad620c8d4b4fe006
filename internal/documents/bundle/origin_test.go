package bundle_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

const (
	modelDocumentID = "docs/1"
	// modelContent is the content of every attachment. All replicas store it from the start.
	modelContent = "content"
)

// userWrite is a put or a delete by a user. The body of a put holds its index in
// originModel.writes, which identifies it.
type userWrite struct {
	at        time.Time
	deleted   bool
	ancestors map[int]bool // the user writes that the writing replica had seen, by index
}

// history is the set of writes that a replica has seen, or that a message carries. writes holds the
// user writes, and expired the user writes whose version an expiration has deleted. Both maps are
// keyed by the index in originModel.writes.
type history struct {
	writes  map[int]bool
	expired map[int]bool
}

func (h history) clone() history { return history{maps.Clone(h.writes), maps.Clone(h.expired)} }

type modelReplica struct {
	*replica
	history
	now time.Time
}

type modelMessage struct {
	items []encodedItem
	history
}

// originModel predicts a document from the users' puts and deletes alone. No other write may affect
// the body, except that an expiration deletes the exact version that it saw.
type originModel struct {
	t   *testing.T
	rng *rand.Rand
	// keepConflicts makes the replicas keep concurrent versions as a conflict instead of choosing a
	// winner.
	keepConflicts   bool
	userDeletes     bool // users delete and recreate the document; otherwise no extension may be lost
	replicas        []*modelReplica
	writes          []userWrite
	messages        []modelMessage
	extensionWrites int // the number of writes that each added a counter, a time series and an attachment
}

// Replicas make user writes, and derived writes such as refreshes and changes of extensions, and
// exchange them in random order. Only the user writes may decide which body wins; see "origin" in
// ARCHITECTURE.md. The two lowest bits of the seed select originModel.keepConflicts and
// originModel.userDeletes.
func TestApply_OnlyUserWritesDecideTheBody(t *testing.T) {
	seeds := uint64(120)
	if testing.Short() {
		seeds = 4
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := newOriginModel(t, seed)
			for range 60 {
				m.step()
			}
			m.converge()
		})
	}
}

// newOriginModel creates three or four replicas, and puts the document under test on the first.
// Each replica also gets a document "content" with modelContent attached, because these tests
// replicate the hashes of attachments but not their bytes.
func newOriginModel(t *testing.T, seed uint64) *originModel {
	t.Helper()
	m := &originModel{t: t, rng: rand.New(rand.NewPCG(seed, 1)), keepConflicts: seed%2 == 1, userDeletes: seed%4 >= 2}
	for i := range 3 + m.rng.IntN(2) {
		r := &modelReplica{history: history{map[int]bool{}, map[int]bool{}}}
		r.now = time.Unix(1e9+m.rng.Int64N(600), 0) // the clocks differ by up to ten minutes
		r.replica = newReplicaWithClock(t, string(rune('A'+i)), fmt.Sprintf("%022d", i), func() time.Time { return r.now })
		r.store.Configure(func(cfg *docpolicy.Config) {
			cfg.HasOtherReplicas = true
			cfg.StoresOrigins = true
			cfg.KeptConflicts = &docpolicy.KeptConflicts{All: m.keepConflicts}
		})
		r.put(t, "content")
		r.update(t, func(tx *storage.WriteTx) error { return attachContent(tx, r.store, "content", "content") })
		m.replicas = append(m.replicas, r)
	}
	m.put(m.replicas[0])
	return m
}

func attachContent(tx *storage.WriteTx, store *bundle.Store, id, name string) error {
	content := bundle.Content{Rest: []byte(modelContent), Hash: sha256.Sum256([]byte(modelContent)), Length: int64(len(modelContent))}
	_, err := store.PutAttachment(tx, bundle.PutAttachment{DocumentID: id, Name: name, Content: content})
	return err
}

// bodies returns, for each version of the document on r, the index of the user write that is its
// body. A delete or a missing document is -1. The result is sorted.
func (m *originModel) bodies(r *modelReplica) (bodies []int) {
	r.view(m.t, func(tx *storage.ReadTx) {
		add := func(data jsondoc.Doc) {
			n := int64(-1)
			if len(data) > 0 {
				field, _ := data.Root().Field("write")
				n, _ = field.Int64()
			}
			bodies = append(bodies, int(n))
		}
		d, _, err := r.store.Get(tx, modelDocumentID)
		if _, inConflict := errors.AsType[*docstore.InConflictError](err); !inConflict {
			m.must(err)
			add(d.Data)
		}
		for v, err := range r.store.Versions(tx, modelDocumentID) {
			m.must(err)
			add(v.Data)
		}
	})
	slices.Sort(bodies)
	return bodies
}

func (m *originModel) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// step makes a random replica put or delete the document, make a derived write, send its changes,
// or receive one of the last six messages. It then checks that replica.
func (m *originModel) step() {
	r := m.replicas[m.rng.IntN(len(m.replicas))]
	r.now = r.now.Add(time.Duration(m.rng.IntN(30_000)-5_000) * time.Millisecond) // the clock may go back
	bodies := m.bodies(r)
	inConflict := len(bodies) > 1
	exists := !inConflict && bodies[0] >= 0
	switch n := m.rng.IntN(24); {
	case n < 3 && (exists || inConflict || m.userDeletes):
		m.put(r)
	case n == 3 && m.userDeletes && (exists || inConflict):
		r.update(m.t, func(tx *storage.WriteTx) error {
			tombstone, _, err := r.store.Delete(tx, modelDocumentID, docstore.Any())
			m.record(r, userWrite{at: tombstone.DeletedAt, deleted: true})
			return err
		})
	case n >= 4 && n < 11 && exists:
		r.update(m.t, func(tx *storage.WriteTx) error { return m.writeDerived(tx, r, n-4, bodies[0]) })
	case n < 15:
		m.messages = append(m.messages, modelMessage{r.feed(m.t, 0), r.clone()})
	case len(m.messages) > 0:
		m.deliver(r, m.messages[max(0, len(m.messages)-1-m.rng.IntN(6))])
	}
	m.check(r)
}

// put makes a user's put on r. The body has @refresh, so that writeDerived can refresh the
// document.
func (m *originModel) put(r *modelReplica) {
	text := fmt.Sprintf(`{"write":%d,"@metadata":{"@refresh":"2000-01-01"}}`, len(m.writes))
	data, err := jsondoc.Parse([]byte(text))
	m.must(err)
	r.update(m.t, func(tx *storage.WriteTx) error {
		d, err := r.store.Put(tx, docstore.Put{ID: modelDocumentID, Data: data})
		m.record(r, userWrite{at: d.LastModified})
		return err
	})
}

// record adds w to the model as a user write of r that descends from all user writes that r has
// seen.
func (m *originModel) record(r *modelReplica, w userWrite) {
	w.ancestors = maps.Clone(r.writes)
	r.writes[len(m.writes)] = true
	m.writes = append(m.writes, w)
}

// writeDerived makes a write that is not a user's change of the body. kind selects an expiration
// (0), a refresh (1 and 2), a forced revision (3) or new extensions. body is the index of the
// document's current user write.
func (m *originModel) writeDerived(tx *storage.WriteTx, r *modelReplica, kind, body int) (err error) {
	switch kind {
	case 0:
		r.expired[body] = true
		_, _, err = r.store.DeleteAs(tx, version.Job, modelDocumentID, docstore.Any())
	case 1, 2:
		_, _, err = r.store.RemoveScheduleDate(tx, modelDocumentID, docstore.Refresh)
	case 3:
		_, _, err = r.store.SaveRevision(tx, modelDocumentID)
	default:
		m.extensionWrites++
		name := fmt.Sprint("n", m.extensionWrites)
		entries := []timeseries.Entry{{At: 1, Values: []float64{1}}}
		_, counterErr := r.store.ChangeCounters(tx, modelDocumentID, []counter.Op{{Kind: counter.Increment, Name: name, Value: 1}})
		_, seriesErr := r.store.ChangeSeries(tx, bundle.SeriesChange{ID: modelDocumentID, Name: name, Appends: entries})
		err = errors.Join(counterErr, seriesErr, attachContent(tx, r.store, modelDocumentID, name))
	}
	return err
}

func (m *originModel) deliver(r *modelReplica, message modelMessage) (changed bool) {
	maps.Copy(r.writes, message.writes)
	maps.Copy(r.expired, message.expired)
	return r.apply(m.t, message.items...)
}

// check compares the document on r with the current user writes. A user write is current if r has
// seen it, and has seen no user write that descends from it. If conflicts are kept, the versions on
// r must be exactly the current writes. Otherwise r must have one version, which comes from the
// latest current write. A write that is a delete or has expired is expected as -1.
func (m *originModel) check(r *modelReplica) {
	m.t.Helper()
	current := maps.Clone(r.writes)
	var latest time.Time
	for i := range r.writes {
		maps.DeleteFunc(current, func(j int, _ bool) bool { return m.writes[i].ancestors[j] })
		if m.writes[i].at.After(latest) {
			latest = m.writes[i].at
		}
	}
	var want []int
	for i := range current {
		const tie = 200 * time.Nanosecond // either of two concurrent writes this close may win
		switch {
		case !m.keepConflicts && latest.Sub(m.writes[i].at) > tie:
		case m.writes[i].deleted || r.expired[i]:
			want = append(want, -1)
		default:
			want = append(want, i)
		}
	}
	if len(want) == 0 {
		want = append(want, -1)
	}
	slices.Sort(want)
	got := m.bodies(r)
	ok := len(got) == 1 && slices.Contains(want, got[0])
	if m.keepConflicts { // concurrent deletes may merge
		ok = slices.Equal(slices.Compact(slices.Clone(want)), dedupeDeletes(got))
	}
	if !ok {
		m.t.Fatalf("the versions on the replica are the user writes %v, want %v (-1 is a delete; only one is expected unless conflicts are kept)", got, want)
	}
}

// dedupeDeletes reduces the leading deletes (-1) of a result of originModel.bodies to one.
func dedupeDeletes(sorted []int) []int {
	for len(sorted) > 1 && sorted[1] < 0 {
		sorted = sorted[1:]
	}
	return sorted
}

// converge brings all replicas up to date, and resolves a remaining conflict with a put. It then
// checks that the replicas are equal and have all extensions.
func (m *originModel) converge() {
	m.exchange()
	if first := m.replicas[0]; len(m.bodies(first)) > 1 {
		m.put(first)
		m.exchange()
	}
	want := m.describe(m.replicas[0])
	for _, r := range m.replicas {
		m.check(r)
		r.check(m.t)
		if got := m.describe(r); got != want {
			m.t.Fatalf("one replica has\n%s\nand another\n%s", got, want)
		}
	}
}

// exchange sends all changes of each replica to all others until no replica changes.
func (m *originModel) exchange() {
	for round, changed := 0, true; changed; round++ {
		if round == 10 {
			m.t.Fatal("the replicas do not stop sending each other changes")
		}
		changed = false
		for _, from := range m.replicas {
			message := modelMessage{from.feed(m.t, 0), from.clone()}
			for _, to := range m.replicas {
				changed = to != from && m.deliver(to, message) || changed
			}
		}
	}
}

// describe returns the document on r as text, or "" if it does not exist. Unless users delete the
// document, it also checks that no extension was lost.
func (m *originModel) describe(r *modelReplica) (text string) {
	r.view(m.t, func(tx *storage.ReadTx) {
		d, exists, err := r.store.Get(tx, modelDocumentID)
		m.must(err)
		if !exists {
			return
		}
		text = fmt.Sprintln(d.ChangeVector, d.LastModified, string(d.Data.Text()))
		if m.userDeletes {
			return
		}
		for _, list := range [][]byte{d.Extensions.Attachments, d.Extensions.Counters, d.Extensions.TimeSeries} {
			got := 0
			if names, err := jsondoc.Parse(list); err == nil {
				got = names.Root().Len()
			}
			if got != m.extensionWrites {
				m.t.Fatalf("the document lists %s, want %d names", list, m.extensionWrites)
			}
		}
	})
	return text
}
