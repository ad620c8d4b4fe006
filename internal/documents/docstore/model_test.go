package docstore_test

import (
	"cmp"
	"errors"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// model is the expected content of a store, kept in plain maps.
type model struct {
	etag            int64
	documents       map[string]docstore.Document // by lowercase ID
	tombstones      map[string]docstore.Tombstone
	collectionNames map[string]string // collection names, by their lowercase form
}

func (m model) clone() model {
	m.documents, m.tombstones, m.collectionNames = maps.Clone(m.documents), maps.Clone(m.tombstones), maps.Clone(m.collectionNames)
	return m
}

// storeMachine is the rapid state machine. It applies each operation to a store and to its model.
type storeMachine struct {
	*fixture
	model
}

// There are only a few IDs and collections, so that names that differ only in case collide often.
var (
	idGen         = rapid.SampledFrom([]string{"users/1", "Users/1", "users/2", "USERS/3", "orders/1", "orders/É", "orders/é", "u"})
	collectionGen = rapid.SampledFrom([]string{"Users", "users", "Orders", "", "@empty"})
)

// currentVector returns the change vector of the write with the model's last etag. In the model, no
// other replica writes.
func (m *model) currentVector() string { return localVector(strconv.FormatInt(m.etag, 10)) }

func (m *storeMachine) put(t *rapid.T, tx *storage.WriteTx) {
	id, collection := idGen.Draw(t, "id"), collectionGen.Draw(t, "collection")
	text := `{"n":` + strconv.Itoa(rapid.IntRange(0, 9).Draw(t, "n")) + `,"pad":"` +
		strings.Repeat("p", rapid.SampledFrom([]int{0, 100, 5000, 9000}).Draw(t, "pad")) + `"}`
	if collection != "" {
		text = `{"@metadata":{"@collection":"` + collection + `"},` + text[1:]
	}
	key := strings.ToLower(id)
	old, exists := m.documents[key]
	e, satisfied := m.drawExpected(t, old, exists)
	got, err := m.store.Put(tx, docstore.Put{ID: id, Data: mustParse(t, text), Expected: e})

	if !satisfied {
		var conflict *docstore.ConflictError
		if !errors.As(err, &conflict) || conflict.Actual != old.ChangeVector {
			t.Fatalf("put %q: got error %v, want a conflict with %q", id, err, old.ChangeVector)
		}
		return
	}
	name := m.storedCollectionName(collection)
	if exists && old.Collection != name {
		if !errors.As(err, new(*docstore.CollectionMismatchError)) {
			t.Fatalf("put %q into %q: got error %v, want a *CollectionMismatchError", id, collection, err)
		}
		return
	}
	if err != nil {
		t.Fatalf("put %q: %v", id, err)
	}
	m.etag++
	collectionProperty := `"@collection":"` + name + `"`
	if name == docstore.EmptyCollection {
		collectionProperty = ""
	}
	want := docstore.Document{
		Flags: old.Flags, Extensions: old.Extensions,
		ID: cmp.Or(old.ID, id), Etag: m.etag, ChangeVector: m.currentVector(), LastModified: m.now.Truncate(100 * time.Nanosecond), Collection: name,
		Data: mustParse(t, strings.Replace(text, `"@collection":"`+collection+`"`, collectionProperty, 1)),
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("put %q (-got +want):\n%s", id, gocmp.Diff(got, want))
	}
	m.documents[key] = want
	delete(m.tombstones, key)
	m.collectionNames[strings.ToLower(name)] = name
	m.dropUnusedCollections()
}

// updateExtensions sets or removes one of a document's extension lists.
func (m *storeMachine) updateExtensions(t *rapid.T, tx *storage.WriteTx) {
	id := idGen.Draw(t, "id")
	list := rapid.SampledFrom([][]byte{nil, []byte(`[]`), []byte(`["a","b"]`)}).Draw(t, "list")
	listIndex := rapid.IntRange(0, 2).Draw(t, "list index")
	set := func(e *docstore.Extensions) { *[]*[]byte{&e.Attachments, &e.Counters, &e.TimeSeries}[listIndex] = list }
	got, err := m.store.UpdateExtensions(tx, id, docstore.ExtensionUpdate{Source: version.Extension}, set)
	want, exists := m.documents[strings.ToLower(id)]
	if !exists {
		if !errors.As(err, new(*docstore.MissingDocumentError)) {
			t.Fatalf("UpdateExtensions(%q): got error %v, want a *MissingDocumentError", id, err)
		}
		return
	}
	m.etag++
	set(&want.Extensions)
	want.Flags = want.Extensions.Flags()
	want.Etag, want.ChangeVector, want.LastModified = m.etag, m.currentVector(), m.now.Truncate(100*time.Nanosecond)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("UpdateExtensions(%q): %v (-got +want):\n%s", id, err, gocmp.Diff(got, want))
	}
	m.documents[strings.ToLower(id)] = want
}

// allocateEtag allocates an etag, as the stores of counters and time series do for their rows.
func (m *storeMachine) allocateEtag(t *rapid.T, tx *storage.WriteTx) {
	m.etag++
	if etag, vector, err := m.store.AllocateEtag(tx); etag != m.etag || string(vector) != m.currentVector() || err != nil {
		t.Fatalf("allocate an etag: got %d, %q, %v, want %d", etag, vector, err, m.etag)
	}
}

// storedCollectionName returns the spelling under which a collection is stored.
func (m *model) storedCollectionName(given string) string {
	if given == "" {
		given = docstore.EmptyCollection
	}
	return cmp.Or(m.collectionNames[strings.ToLower(given)], given)
}

// dropUnusedCollections drops the collections that have neither documents nor tombstones.
func (m *model) dropUnusedCollections() {
	used := map[string]string{}
	for _, d := range m.documents {
		used[strings.ToLower(d.Collection)] = d.Collection
	}
	for _, d := range m.tombstones {
		used[strings.ToLower(d.Collection)] = d.Collection
	}
	m.collectionNames = used
}

// drawExpected draws a precondition for a write of the given document, and reports whether the
// document satisfies it.
func (m *storeMachine) drawExpected(t *rapid.T, old docstore.Document, exists bool) (e docstore.Expected, satisfied bool) {
	switch rapid.SampledFrom([]string{"any", "any", "missing", "right", "wrong"}).Draw(t, "expected") {
	case "missing":
		return docstore.Missing(), !exists
	case "right":
		return docstore.At(old.ChangeVector), true // for a missing document this is At(""), which equals Missing
	case "wrong":
		return docstore.At(localVector("0")), false
	}
	return docstore.Any(), true
}

func (m *storeMachine) delete(t *rapid.T, tx *storage.WriteTx) {
	id := idGen.Draw(t, "id")
	key := strings.ToLower(id)
	old, exists := m.documents[key]
	e, satisfied := m.drawExpected(t, old, exists)
	got, existed, err := m.store.Delete(tx, id, e)
	switch {
	case !satisfied:
		if !errors.As(err, new(*docstore.ConflictError)) {
			t.Fatalf("delete %q: got error %v, want a conflict", id, err)
		}
	case err != nil || existed != exists:
		t.Fatalf("delete %q: got %v, %v, want %v", id, existed, err, exists)
	case exists:
		m.deleteFromModel(key)
		if diff := gocmp.Diff(got, m.tombstones[key]); diff != "" {
			t.Fatalf("delete %q (-got +want):\n%s", id, diff)
		}
	}
}

// deleteFromModel replaces a document of the model with a tombstone.
func (m *storeMachine) deleteFromModel(key string) {
	old := m.documents[key]
	m.etag++
	delete(m.documents, key)
	m.tombstones[key] = docstore.Tombstone{
		ID: old.ID, Etag: m.etag, ChangeVector: m.currentVector(), Collection: old.Collection, DeletedAt: m.now.Truncate(100 * time.Nanosecond),
	}
}

func (m *storeMachine) deletePrefix(t *rapid.T, tx *storage.WriteTx) {
	prefix := rapid.SampledFrom([]string{"users/", "O", "u", "none"}).Draw(t, "deletePrefix")
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(m.documents)), func(key string) bool { return !strings.HasPrefix(key, strings.ToLower(prefix)) })
	if n, err := m.store.DeletePrefix(tx, prefix); n != len(keys) || err != nil {
		t.Fatalf("delete prefix %q: got %d, %v, want %d", prefix, n, err, len(keys))
	}
	for _, key := range keys {
		m.deleteFromModel(key)
	}
}

// sortedDocuments returns the model's documents that pass keep, sorted by order.
func (m *model) sortedDocuments(keep func(docstore.Document) bool, order func(a, b docstore.Document) int) []docstore.Document {
	var list []docstore.Document
	for _, d := range m.documents {
		if keep(d) {
			list = append(list, d)
		}
	}
	slices.SortFunc(list, order)
	return list
}

func byEtag(a, b docstore.Document) int           { return cmp.Compare(a.Etag, b.Etag) }
func byEtagDescending(a, b docstore.Document) int { return cmp.Compare(b.Etag, a.Etag) }
func byID(a, b docstore.Document) int {
	return cmp.Compare(strings.ToLower(a.ID), strings.ToLower(b.ID))
}
func allDocuments(docstore.Document) bool  { return true }
func takeFirst[T any](list []T, n int) []T { return list[:min(n, len(list))] }
func dropFirst[T any](list []T, n int) []T { return list[min(n, len(list)):] }
func inCollection(c string) func(docstore.Document) bool {
	return func(d docstore.Document) bool { return strings.EqualFold(d.Collection, c) }
}

func wantSeq[T any](t *rapid.T, name string, seq iter.Seq2[T, error], want []T) {
	t.Helper()
	var got []T
	for v, err := range seq {
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got = append(got, v)
	}
	if len(got) == 0 && len(want) == 0 || reflect.DeepEqual(got, want) { // cmp.Diff is slow on bytes
		return
	}
	if diff := gocmp.Diff(got, want); diff != "" {
		t.Fatalf("%s (-got +want):\n%s", name, diff)
	}
}

// checkAgainstModel compares the results of all read methods with the model.
func (m *storeMachine) checkAgainstModel(t *rapid.T, tx storage.Tx) {
	after := rapid.Int64Range(-1, m.etag+1).Draw(t, "after")
	since := func(d docstore.Document) bool { return d.Etag > after }
	wantSeq(t, "newest", m.store.Newest(tx), m.sortedDocuments(allDocuments, byEtagDescending))
	skip := rapid.IntRange(0, 4).Draw(t, "skip")
	wantSeq(t, "newest with skip", m.store.NewestSkipping(tx, "", skip), dropFirst(m.sortedDocuments(allDocuments, byEtagDescending), skip))
	wantSeq(t, "since", m.store.Since(tx, after, 0), m.sortedDocuments(since, byEtag))
	wantSeq(t, "since, 2 at most", m.store.Since(tx, after, 2), takeFirst(m.sortedDocuments(since, byEtag), 2))
	wantSeq(t, "all by id", m.store.ByPrefix(tx, docstore.PrefixQuery{}), m.sortedDocuments(allDocuments, byID))
	users := func(d docstore.Document) bool { return strings.HasPrefix(strings.ToLower(d.ID), "users/") }
	wantSeq(t, "users by id", m.store.ByPrefix(tx, docstore.PrefixQuery{Prefix: "Users/"}), m.sortedDocuments(users, byID))
	for _, c := range []string{"USERS", "orders", "@empty", "none"} {
		wantSeq(t, "newest of "+c, m.store.NewestSkipping(tx, c, 0), m.sortedDocuments(inCollection(c), byEtagDescending))
		wantSeq(t, "newest of "+c+" with skip", m.store.NewestSkipping(tx, c, skip), dropFirst(m.sortedDocuments(inCollection(c), byEtagDescending), skip))
		in := func(d docstore.Document) bool { return since(d) && inCollection(c)(d) }
		wantSeq(t, "collection "+c, m.store.InCollection(tx, c, after), m.sortedDocuments(in, byEtag))
		wantSeq(t, "tombstones of "+c, m.store.TombstonesInCollection(tx, c, after), m.sortedTombstones(c, after))
	}
	wantSeq(t, "tombstones", m.store.Tombstones(tx, after), m.sortedTombstones("", after))
	for key, want := range m.documents {
		if got, ok, err := m.store.Get(tx, strings.ToUpper(key)); !ok || err != nil || got.Etag != want.Etag || got.ID != want.ID {
			t.Fatalf("Get(%q) = %+v, %v, %v, want the model's ID and etag", key, got, ok, err)
		}
	}
	m.checkCounts(t, tx)
	for err := range m.store.Check(tx) {
		t.Fatalf("check: %v", err)
	}
}

// sortedTombstones returns the model's tombstones after an etag, oldest first. An empty collection
// name selects all collections.
func (m *model) sortedTombstones(collection string, after int64) []docstore.Tombstone {
	var list []docstore.Tombstone
	for _, ts := range m.tombstones {
		if ts.Etag > after && (collection == "" || strings.EqualFold(ts.Collection, collection)) {
			list = append(list, ts)
		}
	}
	slices.SortFunc(list, func(a, b docstore.Tombstone) int { return cmp.Compare(a.Etag, b.Etag) })
	return list
}

func (m *storeMachine) checkCounts(t *rapid.T, tx storage.Tx) {
	stats, err := m.store.Stats(tx)
	if err != nil {
		t.Fatal(err)
	}
	want := docstore.Stats{Documents: int64(len(m.documents)), Tombstones: int64(len(m.tombstones)), LastEtag: m.etag}
	if m.etag > 0 {
		want.ChangeVector = m.currentVector()
	}
	for _, d := range m.documents {
		want.LastDocumentEtag = max(want.LastDocumentEtag, d.Etag)
	}
	if stats != want {
		t.Fatalf("stats: got %+v, want %+v", stats, want)
	}
	collections, err := m.store.Collections(tx)
	if err != nil || len(collections) != len(m.collectionNames) {
		t.Fatalf("got collections %+v, %v, want %v", collections, err, m.collectionNames)
	}
	for _, c := range collections {
		all := m.sortedDocuments(inCollection(c.Name), byEtagDescending)
		documents, tombstones := len(all), len(m.sortedTombstones(c.Name, 0))
		if c.Documents != int64(documents) || c.Tombstones != int64(tombstones) || m.collectionNames[strings.ToLower(c.Name)] != c.Name {
			t.Fatalf("collection = %+v, want %d documents, %d tombstones and the name %q", c, documents, tombstones, m.collectionNames[strings.ToLower(c.Name)])
		}
		lastEtag := int64(0)
		if documents > 0 {
			lastEtag = all[0].Etag
		}
		if count, last, err := m.store.CollectionState(tx, strings.ToUpper(c.Name)); err != nil || count != int64(documents) || last != lastEtag {
			t.Fatalf("CollectionState(%q) = %d documents, last etag %d, %v, want %d documents, last etag %d", c.Name, count, last, err, documents, lastEtag)
		}
	}
}

func (m *storeMachine) applyRandomWrite(t *rapid.T, tx *storage.WriteTx) {
	switch rapid.SampledFrom([]string{"put", "put", "put", "delete", "delete", "deletePrefix", "updateExtensions", "updateExtensions", "allocateEtag"}).Draw(t, "change") {
	case "put":
		m.put(t, tx)
	case "delete":
		m.delete(t, tx)
	case "updateExtensions":
		m.updateExtensions(t, tx)
	case "allocateEtag":
		m.allocateEtag(t, tx)
	default:
		m.deletePrefix(t, tx)
	}
}

func TestStore_MatchesModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	runPlainAndCompressed(t, func(t *rapid.T, f *fixture) {
		m := &storeMachine{
			fixture:   f,
			documents: map[string]docstore.Document{}, tombstones: map[string]docstore.Tombstone{}, collectionNames: map[string]string{},
		}
		defer m.MustClose(t)
		applyWrites := func(t *rapid.T, tx *storage.WriteTx) {
			for range rapid.IntRange(2, 5).Draw(t, "changes") {
				m.applyRandomWrite(t, tx)
				m.now = m.now.Add(time.Second)
			}
			m.checkAgainstModel(t, tx)
		}
		t.Repeat(map[string]func(*rapid.T){
			"one write": func(t *rapid.T) {
				m.MustUpdate(t, func(tx *storage.WriteTx) error { m.applyRandomWrite(t, tx); return nil })
			},
			"several writes": func(t *rapid.T) { m.MustUpdate(t, func(tx *storage.WriteTx) error { applyWrites(t, tx); return nil }) },
			"rolled back": func(t *rapid.T) {
				before := m.clone()
				m.MustRollBack(t, func(tx *storage.WriteTx) { applyWrites(t, tx) })
				m.model = before
			},
			"reopen": func(t *rapid.T) { m.Reopen(t); m.newStore(2) },
			"":       func(t *rapid.T) { m.MustView(t, func(tx storage.Tx) { m.checkAgainstModel(t, tx) }) },
		})
	})
}
