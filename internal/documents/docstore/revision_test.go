package docstore_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// revisionMachine is the rapid state machine for revisions. It holds a store, and the documents and
// revisions that the store should have.
type revisionMachine struct {
	*fixture
	etag      int64
	documents map[string]modelVersion // by ID
	revisions []modelVersion          // oldest first
	policy    *docpolicy.Revisions
}

// modelVersion is the model of a document or of a revision. The zero value, whose id is empty, is a
// missing document.
type modelVersion struct {
	id, vector, text string
	etag             int64
	at               time.Time
	flags            docstore.Flags
	counters         string // the list of counters, as JSON
}

func (m *revisionMachine) documentRevisions(id string) (list []modelVersion) {
	for _, r := range m.revisions {
		if r.id == id {
			list = append(list, r)
		}
	}
	return list
}

// recordWrite records a write of d in the model, and adds a revision if a policy is in force.
func (m *revisionMachine) recordWrite(d modelVersion) {
	m.etag++
	d.etag, d.vector, d.at = m.etag, localVector(strconv.FormatInt(m.etag, 10)), m.now.Truncate(100*time.Nanosecond)
	if m.policy != nil {
		d.flags |= docstore.HasRevisions
	}
	m.documents[d.id] = d
	if m.policy != nil {
		m.addRevision(d, 0)
		m.purge(d.id)
	}
}

func (m *revisionMachine) addRevision(d modelVersion, flags docstore.Flags) {
	m.etag++
	d.etag = m.etag
	d.flags |= docstore.HasRevisions | docstore.Revision | flags
	m.revisions = append(m.revisions, d)
}

// savePrevious adds a revision for the version d that a write replaces, if a policy is in force or
// force is true. It does nothing if d is a missing document or already has a revision.
func (m *revisionMachine) savePrevious(d modelVersion, force bool) {
	if d.id != "" && (force || m.policy != nil) && !m.hasRevision(d) {
		m.addRevision(d, 0)
	}
}

func (m *revisionMachine) hasRevision(d modelVersion) bool {
	list := m.documentRevisions(d.id)
	return len(list) > 0 && list[len(list)-1].vector == d.vector
}

// purge removes the revisions that the policy does not keep, oldest first. It is the naive
// reference implementation. If the policy limits only the age, the newest revision stays however
// old it is.
func (m *revisionMachine) purge(id string) {
	p := m.policy
	if p.Keep == nil && p.KeepAge == 0 {
		return
	}
	list, removed := m.documentRevisions(id), int64(0)
	for i, r := range list {
		excess := i < len(list)-1
		if p.Keep != nil {
			excess = int64(i) < int64(len(list))-*p.Keep
		}
		expired := p.KeepAge == 0 || r.at.Before(m.now.Add(-p.KeepAge).Truncate(100*time.Nanosecond))
		if !excess || !expired || p.DeletesMax > 0 && removed == p.DeletesMax {
			break
		}
		removed++
		m.removeRevisions(func(other modelVersion) bool { return other.etag == r.etag })
	}
}

func (m *revisionMachine) removeRevisions(shouldRemove func(modelVersion) bool) {
	m.revisions = slices.DeleteFunc(m.revisions, shouldRemove)
}

func (m *revisionMachine) put(t *rapid.T, tx *storage.WriteTx, id string) {
	text := `{"n":` + strconv.Itoa(rapid.IntRange(0, 99).Draw(t, "n")) + `,"pad":"` + strings.Repeat("p", rapid.SampledFrom([]int{0, 9000}).Draw(t, "pad")) +
		`","@metadata":{"@collection":"Users"}}`
	saveBefore := rapid.Bool().Draw(t, "SaveBefore")
	d := m.documents[id]
	_, err := m.store.Put(tx, docstore.Put{ID: id, Data: mustParse(t, text), SaveBefore: saveBefore})
	if saveBefore && d.id == "" {
		if !errors.As(err, new(*docstore.MissingRevisionSourceError)) {
			t.Fatalf("Put with SaveBefore of a missing document = %v, want an *UnsavedError", err)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	if m.savePrevious(d, saveBefore); d.id != "" && saveBefore {
		d.flags |= docstore.HasRevisions
	}
	if len(m.documentRevisions(id)) > 0 { // also those from before a delete
		d.flags |= docstore.HasRevisions
	}
	m.recordWrite(modelVersion{id: id, text: text, flags: d.flags, counters: d.counters})
}

func (m *revisionMachine) delete(t *rapid.T, tx *storage.WriteTx, id string) {
	d, exists := m.documents[id]
	if _, existed, err := m.store.Delete(tx, id, docstore.Any()); err != nil || existed != exists {
		t.Fatalf("Delete(%q) = %v, %v, want no error, and true if and only if the model has the document", id, existed, err)
	}
	if !exists {
		return
	}
	if m.policy == nil || !m.policy.PurgeOnDelete {
		m.savePrevious(d, false)
	}
	m.etag++
	delete(m.documents, id)
	switch {
	case m.policy != nil && m.policy.PurgeOnDelete:
		m.removeRevisions(func(r modelVersion) bool { return r.id == id })
	case m.policy != nil || d.flags&docstore.HasRevisions != 0:
		m.addRevision(modelVersion{
			id: id, text: `{"@metadata":{"@collection":"Users"}}`, vector: localVector(strconv.FormatInt(m.etag, 10)), at: m.now.Truncate(100 * time.Nanosecond),
		}, docstore.DeleteRevision)
		if m.policy != nil {
			m.purge(id)
		}
	}
}

func (m *revisionMachine) updateExtensions(t *rapid.T, tx *storage.WriteTx, id string) {
	d, exists := m.documents[id]
	if !exists {
		return
	}
	m.savePrevious(d, false)
	d.counters = rapid.SampledFrom([]string{"", `["a"]`, `["a","b"]`}).Draw(t, "list")
	if _, err := m.store.UpdateExtensions(tx, id, docstore.ExtensionUpdate{Source: version.Extension}, func(e *docstore.Extensions) {
		if e.Counters = nil; d.counters != "" {
			e.Counters = []byte(d.counters)
		}
	}); err != nil {
		t.Fatal(err)
	}
	if d.flags &^= docstore.HasCounters; d.counters != "" {
		d.flags |= docstore.HasCounters
	}
	m.recordWrite(d)
}

// saveRevision calls Store.SaveRevision, which saves the current version regardless of the policy.
// If the document lacks the flag HasRevisions, the store writes it again to set that flag. The
// model represents this as a write under a temporary policy that keeps all revisions.
func (m *revisionMachine) saveRevision(t *rapid.T, tx *storage.WriteTx, id string) {
	d, exists := m.documents[id]
	got, saved, err := m.store.SaveRevision(tx, id)
	switch {
	case !exists:
		if err == nil {
			t.Fatalf("saved a revision of %q, which does not exist", id)
		}
		return
	case d.flags&docstore.HasRevisions == 0:
		policy := m.policy
		m.policy = &docpolicy.Revisions{}
		m.recordWrite(d)
		m.policy = policy
	case m.hasRevision(d):
		if saved || err != nil {
			t.Fatalf("SaveRevision(%q) saved a duplicate or failed: %v", id, err)
		}
		return
	default:
		m.addRevision(d, 0)
	}
	if want := m.documents[id]; !saved || err != nil || got.ChangeVector != want.vector || got.Flags != want.flags {
		t.Fatalf("save a revision of %q: got %+v, %v, %v, want %+v", id, got, saved, err, want)
	}
}

// setPolicy draws a new revision policy for the collection Users. One time in four it disables
// revisions, which the model represents as a nil policy.
func (m *revisionMachine) setPolicy(t *rapid.T) {
	drawNumber := func(name string) int64 { return rapid.Int64Range(0, 4).Draw(t, name) }
	m.policy = nil
	if rapid.IntRange(0, 3).Draw(t, "policy") > 0 {
		m.policy = &docpolicy.Revisions{
			PurgeOnDelete: drawNumber("purge") == 0, KeepAge: time.Duration(drawNumber("age")) * time.Second * 3, DeletesMax: drawNumber("deletes"),
		}
		if n := drawNumber("keep"); n > 0 {
			m.policy.Keep = &n
		}
	}
	policies := &docpolicy.RevisionConfig{Collections: map[string]docpolicy.Revisions{"users": {Disabled: true}}}
	if m.policy != nil {
		policies.Collections["users"] = *m.policy
	}
	m.store.Configure(func(cfg *docpolicy.Config) { cfg.Revisions = policies })
}

// checkAgainstModel compares the results of all methods that read revisions with the model.
func (m *revisionMachine) checkAgainstModel(t *rapid.T, tx storage.Tx) {
	for _, id := range []string{"users/1", "users/10", "users/2"} {
		want := m.documentRevisions(id)
		slices.Reverse(want)
		wantRevisions(t, "revisions of "+id, m.store.Revisions().List(tx, strings.ToUpper(id)), want)
		if n, err := m.store.Revisions().Count(tx, id); n != int64(len(want)) || err != nil {
			t.Fatalf("RevisionCount = %d for %s, %v, want %d", n, id, err, len(want))
		}
		at := m.now.Add(-time.Duration(rapid.IntRange(0, 9).Draw(t, "ago")) * time.Second)
		i := slices.IndexFunc(want, func(r modelVersion) bool { return !r.at.After(at) })
		d, ok, err := m.store.Revisions().Before(tx, id, at)
		if err != nil || ok != (i >= 0) || ok && d.Etag != want[i].etag {
			t.Fatalf("RevisionBefore(%s, %v) = %+v, %v, %v, want the model's revision", id, at, d, ok, err)
		}
	}
	for _, r := range m.revisions {
		if d, ok, err := m.store.Revisions().ByVector(tx, r.vector); !ok || err != nil || d.ID != r.id {
			t.Fatalf("RevisionAt(%s) = %+v, %v, %v, want the model's revision", r.vector, d, ok, err)
		}
	}
	since := rapid.Int64Range(0, m.etag).Draw(t, "since")
	wantRevisions(t, "revisions since", m.store.Revisions().Since(tx, since),
		slices.DeleteFunc(slices.Clone(m.revisions), func(r modelVersion) bool { return r.etag <= since }))
	var deleted []modelVersion
	for _, r := range slices.Backward(m.revisions) {
		_, recreated := m.documents[r.id]
		if list := m.documentRevisions(r.id); r.flags&docstore.DeleteRevision != 0 && !recreated && list[len(list)-1].etag == r.etag {
			deleted = append(deleted, r)
		}
	}
	wantRevisions(t, "deleted documents", m.store.Revisions().Bin(tx, m.etag), deleted)
	if n, _, err := m.store.Revisions().Stats(tx, "USERS"); n != int64(len(m.revisions)) || err != nil {
		t.Fatalf("RevisionStats = %d revisions, %v, want %d", n, err, len(m.revisions))
	}
	for _, d := range m.documents {
		if got, ok, err := m.store.Get(tx, d.id); !ok || err != nil || got.Etag != d.etag || got.Flags != d.flags {
			t.Fatalf("document %s: got %+v, %v, %v, want %+v", d.id, got, ok, err, d)
		}
	}
	for err := range m.store.Check(tx) {
		t.Fatalf("check: %v", err)
	}
}

func wantRevisions(t *rapid.T, name string, got func(yield func(docstore.Document, error) bool), want []modelVersion) {
	t.Helper()
	i := 0
	for d, err := range got {
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		gotVersion := modelVersion{d.ID, d.ChangeVector, string(d.Data.Text()), d.Etag, d.LastModified, d.Flags, string(d.Extensions.Counters)}
		if i >= len(want) || gotVersion != want[i] {
			t.Fatalf("%s, number %d: got %+v, want %+v", name, i, gotVersion, want[min(i, len(want)):])
		}
		i++
	}
	if i != len(want) {
		t.Fatalf("%s: got %d revisions, want %d", name, i, len(want))
	}
}

// After random writes under changing policies, the store has the same revisions as the model. The
// action "put again" repeats "put", which makes puts twice as likely.
func TestRevisions_MatchModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	runPlainAndCompressed(t, func(t *rapid.T, f *fixture) {
		m := &revisionMachine{fixture: f, documents: map[string]modelVersion{}}
		defer m.MustClose(t)
		m.setPolicy(t)
		inTransaction := func(op func(*rapid.T, *storage.WriteTx, string)) func(*rapid.T) {
			return func(t *rapid.T) {
				m.MustUpdate(t, func(tx *storage.WriteTx) error {
					for range rapid.IntRange(1, 3).Draw(t, "times") {
						m.now = m.now.Add(time.Second)
						op(t, tx, rapid.SampledFrom([]string{"users/1", "users/10", "users/2"}).Draw(t, "id"))
					}
					return nil
				})
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"put": inTransaction(m.put), "put again": inTransaction(m.put), "delete": inTransaction(m.delete), "updateExtensions": inTransaction(m.updateExtensions), "saveRevision": inTransaction(m.saveRevision),
			"policy": m.setPolicy,
			"":       func(t *rapid.T) { m.MustView(t, func(tx storage.Tx) { m.checkAgainstModel(t, tx) }) },
		})
	})
}
