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
	"github.com/rookerydb/rookery/internal/storage"
)

// model is the expected content of a store, kept in plain maps.
type model struct {
	etag       int64
	documents  map[string]docstore.Document // by lowercase ID
	tombstones map[string]docstore.Tombstone
	names      map[string]string // collection names, by their lowercase form
}

func (m model) clone() model {
	m.documents, m.tombstones, m.names = maps.Clone(m.documents), maps.Clone(m.tombstones), maps.Clone(m.names)
	return m
}

// storeMachine is the rapid state machine. It applies each operation to a store and to its model.
type machine struct {
	*fixture
	model
}

// There are only a few IDs and collections, so that names that differ only in case collide often.
var (
	drawID         = rapid.SampledFrom([]string{"users/1", "Users/1", "users/2", "USERS/3", "orders/1", "orders/É", "orders/é", "u"})
	drawCollection = rapid.SampledFrom([]string{"Users", "users", "Orders", "", "@empty"})
)

// nextVector returns the change vector of a write at the current etag. In the model, no other
// replica writes.
func (m *model) nextVector() string { return vector(strconv.FormatInt(m.etag, 10)) }

func (s *machine) put(t *rapid.T, tx *storage.WriteTx) {
	id, collection := drawID.Draw(t, "id"), drawCollection.Draw(t, "collection")
	text := `{"n":` + strconv.Itoa(rapid.IntRange(0, 9).Draw(t, "n")) + `,"pad":"` +
		strings.Repeat("p", rapid.SampledFrom([]int{0, 100, 5000, 9000}).Draw(t, "pad")) + `"}`
	if collection != "" {
		text = `{"@metadata":{"@collection":"` + collection + `"},` + text[1:]
	}
	key := strings.ToLower(id)
	old, exists := s.documents[key]
	e, satisfied := s.drawExpected(t, old, exists)
	got, err := s.store.Put(tx, docstore.Put{ID: id, Data: mustParse(t, text), Expected: e})

	if !satisfied {
		var conflict *docstore.ConflictError
		if !errors.As(err, &conflict) || conflict.Actual != old.ChangeVector {
			t.Fatalf("put %q: got error %v, want a conflict with %q", id, err, old.ChangeVector)
		}
		return
	}
	name := s.storedCollectionName(collection)
	if exists && old.Collection != name {
		if !errors.As(err, new(*docstore.CollectionMismatchError)) {
			t.Fatalf("put %q into %q: got error %v, want a *CollectionMismatchError", id, collection, err)
		}
		return
	}
	if err != nil {
		t.Fatalf("put %q: %v", id, err)
	}
	s.etag++
	named := `"@collection":"` + name + `"`
	if name == docstore.EmptyCollection {
		named = ""
	}
	want := docstore.Document{
		Flags: old.Flags, Extensions: old.Extensions,
		ID: cmp.Or(old.ID, id), Etag: s.etag, ChangeVector: s.nextVector(), LastModified: s.now.Truncate(100 * time.Nanosecond), Collection: name,
		Data: mustParse(t, strings.Replace(text, `"@collection":"`+collection+`"`, named, 1)),
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("put %q (-got +want):\n%s", id, gocmp.Diff(got, want))
	}
	s.documents[key] = want
	delete(s.tombstones, key)
	s.names[strings.ToLower(name)] = name
	s.dropUnusedCollections()
}

// updateExtensions sets or removes one of a document's extension lists.
func (s *machine) extend(t *rapid.T, tx *storage.WriteTx) {
	id := drawID.Draw(t, "id")
	list := rapid.SampledFrom([][]byte{nil, []byte(`[]`), []byte(`["a","b"]`)}).Draw(t, "list")
	which := rapid.IntRange(0, 2).Draw(t, "which")
	set := func(e *docstore.Extensions) { *[]*[]byte{&e.Attachments, &e.Counters, &e.TimeSeries}[which] = list }
	got, err := s.store.UpdateExtensions(tx, id, set)
	want, exists := s.documents[strings.ToLower(id)]
	if !exists {
		if !errors.As(err, new(*docstore.MissingDocumentError)) {
			t.Fatalf("extend %q: got error %v, want a *MissingDocumentError", id, err)
		}
		return
	}
	s.etag++
	set(&want.Extensions)
	want.Flags = want.Extensions.Flags()
	want.Etag, want.ChangeVector, want.LastModified = s.etag, s.nextVector(), s.now.Truncate(100*time.Nanosecond)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("extend %q: %v (-got +want):\n%s", id, err, gocmp.Diff(got, want))
	}
	s.documents[strings.ToLower(id)] = want
}

// allocateEtag allocates an etag for a row that another store writes.
func (s *machine) allocateEtag(t *rapid.T, tx *storage.WriteTx) {
	s.etag++
	if etag, vector, err := s.store.AllocateEtag(tx); etag != s.etag || string(vector) != s.nextVector() || err != nil {
		t.Fatalf("allocate an etag: got %d, %q, %v, want %d", etag, vector, err, s.etag)
	}
}

// storedCollectionName returns the spelling under which a collection is stored.
func (m *model) storedCollectionName(given string) string {
	if given == "" {
		given = docstore.EmptyCollection
	}
	return cmp.Or(m.names[strings.ToLower(given)], given)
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
	m.names = used
}

func (s *machine) drawExpected(t *rapid.T, old docstore.Document, exists bool) (e docstore.Expected, satisfied bool) {
	switch rapid.SampledFrom([]string{"any", "any", "missing", "right", "wrong"}).Draw(t, "expected") {
	case "missing":
		return docstore.Missing(), !exists
	case "right":
		return docstore.At(old.ChangeVector), true // At("") equals Missing, which matches here
	case "wrong":
		return docstore.At(vector("0")), false
	}
	return docstore.Any(), true
}

func (s *machine) delete(t *rapid.T, tx *storage.WriteTx) {
	id := drawID.Draw(t, "id")
	key := strings.ToLower(id)
	old, exists := s.documents[key]
	e, satisfied := s.drawExpected(t, old, exists)
	got, existed, err := s.store.Delete(tx, id, e)
	switch {
	case !satisfied:
		if !errors.As(err, new(*docstore.ConflictError)) {
			t.Fatalf("delete %q: got error %v, want a conflict", id, err)
		}
	case err != nil || existed != exists:
		t.Fatalf("delete %q: got %v, %v, want %v", id, existed, err, exists)
	case exists:
		s.deleteFromModel(key)
		if diff := gocmp.Diff(got, s.tombstones[key]); diff != "" {
			t.Fatalf("delete %q (-got +want):\n%s", id, diff)
		}
	}
}

// deleteFromModel replaces a document of the model with a tombstone.
func (s *machine) deleteFromModel(key string) {
	old := s.documents[key]
	s.etag++
	delete(s.documents, key)
	s.tombstones[key] = docstore.Tombstone{
		ID: old.ID, Etag: s.etag, ChangeVector: s.nextVector(), Collection: old.Collection, DeletedAt: s.now.Truncate(100 * time.Nanosecond),
	}
}

func (s *machine) deletePrefix(t *rapid.T, tx *storage.WriteTx) {
	prefix := rapid.SampledFrom([]string{"users/", "O", "u", "none"}).Draw(t, "prefix")
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(s.documents)), func(key string) bool { return !strings.HasPrefix(key, strings.ToLower(prefix)) })
	if n, err := s.store.DeletePrefix(tx, prefix); n != len(keys) || err != nil {
		t.Fatalf("delete prefix %q: got %d, %v, want %d", prefix, n, err, len(keys))
	}
	for _, key := range keys {
		s.deleteFromModel(key)
	}
}

// sortedDocuments returns the model's documents that pass keep, sorted by order.
func (m *model) sorted(keep func(docstore.Document) bool, order func(a, b docstore.Document) int) []docstore.Document {
	var list []docstore.Document
	for _, d := range m.documents {
		if keep(d) {
			list = append(list, d)
		}
	}
	slices.SortFunc(list, order)
	return list
}

func byEtag(a, b docstore.Document) int { return cmp.Compare(a.Etag, b.Etag) }
func newest(a, b docstore.Document) int { return cmp.Compare(b.Etag, a.Etag) }
func byID(a, b docstore.Document) int {
	return cmp.Compare(strings.ToLower(a.ID), strings.ToLower(b.ID))
}
func everything(docstore.Document) bool { return true }
func head[T any](list []T, n int) []T   { return list[:min(n, len(list))] }
func tail[T any](list []T, n int) []T   { return list[min(n, len(list)):] }
func inCollection(c string) func(docstore.Document) bool {
	return func(d docstore.Document) bool { return strings.EqualFold(d.Collection, c) }
}

func wantSeq[T any](t *rapid.T, what string, seq iter.Seq2[T, error], want []T) {
	t.Helper()
	var got []T
	for v, err := range seq {
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		got = append(got, v)
	}
	if len(got) == 0 && len(want) == 0 || reflect.DeepEqual(got, want) { // cmp.Diff is slow on bytes
		return
	}
	if diff := gocmp.Diff(got, want); diff != "" {
		t.Fatalf("%s (-got +want):\n%s", what, diff)
	}
}

// checkAgainstModel compares the results of all read methods with the model.
func (s *machine) checkAgainstModel(t *rapid.T, tx storage.Tx) {
	after := rapid.Int64Range(-1, s.etag+1).Draw(t, "after")
	since := func(d docstore.Document) bool { return d.Etag > after }
	wantSeq(t, "newest", s.store.Newest(tx), s.sorted(everything, newest))
	skip := rapid.IntRange(0, 4).Draw(t, "skip")
	wantSeq(t, "newest with skip", s.store.NewestSkipping(tx, "", skip), tail(s.sorted(everything, newest), skip))
	wantSeq(t, "since", s.store.Since(tx, after, 0), s.sorted(since, byEtag))
	wantSeq(t, "since, 2 at most", s.store.Since(tx, after, 2), head(s.sorted(since, byEtag), 2))
	wantSeq(t, "all by id", s.store.ByPrefix(tx, docstore.PrefixQuery{}), s.sorted(everything, byID))
	users := func(d docstore.Document) bool { return strings.HasPrefix(strings.ToLower(d.ID), "users/") }
	wantSeq(t, "users by id", s.store.ByPrefix(tx, docstore.PrefixQuery{Prefix: "Users/"}), s.sorted(users, byID))
	for _, c := range []string{"USERS", "orders", "@empty", "none"} {
		wantSeq(t, "newest of "+c, s.store.NewestSkipping(tx, c, 0), s.sorted(inCollection(c), newest))
		wantSeq(t, "newest of "+c+" with skip", s.store.NewestSkipping(tx, c, skip), tail(s.sorted(inCollection(c), newest), skip))
		in := func(d docstore.Document) bool { return since(d) && inCollection(c)(d) }
		wantSeq(t, "collection "+c, s.store.InCollection(tx, c, after), s.sorted(in, byEtag))
		wantSeq(t, "tombstones of "+c, s.store.TombstonesInCollection(tx, c, after), s.sortedTombstones(c, after))
	}
	wantSeq(t, "tombstones", s.store.Tombstones(tx, after), s.sortedTombstones("", after))
	for key, want := range s.documents {
		if got, ok, err := s.store.Get(tx, strings.ToUpper(key)); !ok || err != nil || got.Etag != want.Etag || got.ID != want.ID {
			t.Fatalf("Get(%q) = %+v, %v, %v, want the model's ID and etag", key, got, ok, err)
		}
	}
	s.checkCounts(t, tx)
	for err := range s.store.Check(tx) {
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

func (s *machine) checkCounts(t *rapid.T, tx storage.Tx) {
	stats, err := s.store.Stats(tx)
	if err != nil {
		t.Fatal(err)
	}
	want := docstore.Stats{Documents: int64(len(s.documents)), Tombstones: int64(len(s.tombstones)), LastEtag: s.etag}
	if s.etag > 0 {
		want.ChangeVector = s.nextVector()
	}
	for _, d := range s.documents {
		want.LastDocumentEtag = max(want.LastDocumentEtag, d.Etag)
	}
	if stats != want {
		t.Fatalf("stats: got %+v, want %+v", stats, want)
	}
	collections, err := s.store.Collections(tx)
	if err != nil || len(collections) != len(s.names) {
		t.Fatalf("got collections %+v, %v, want %v", collections, err, s.names)
	}
	for _, c := range collections {
		all := s.sorted(inCollection(c.Name), newest)
		documents, tombstones := len(all), len(s.sortedTombstones(c.Name, 0))
		if c.Documents != int64(documents) || c.Tombstones != int64(tombstones) || s.names[strings.ToLower(c.Name)] != c.Name {
			t.Fatalf("collection = %+v, want %d documents, %d tombstones and the name %q", c, documents, tombstones, s.names[strings.ToLower(c.Name)])
		}
		lastEtag := int64(0)
		if documents > 0 {
			lastEtag = all[0].Etag
		}
		if count, last, err := s.store.CollectionState(tx, strings.ToUpper(c.Name)); err != nil || count != int64(documents) || last != lastEtag {
			t.Fatalf("state of %q: got %d, %d, %v, want %d, %d", c.Name, count, last, err, documents, lastEtag)
		}
	}
}

func (s *machine) change(t *rapid.T, tx *storage.WriteTx) {
	switch rapid.SampledFrom([]string{"put", "put", "put", "delete", "delete", "prefix", "extend", "extend", "etag"}).Draw(t, "change") {
	case "put":
		s.put(t, tx)
	case "delete":
		s.delete(t, tx)
	case "extend":
		s.extend(t, tx)
	case "etag":
		s.allocateEtag(t, tx)
	default:
		s.deletePrefix(t, tx)
	}
}

func TestStore_MatchesModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	runPlainAndCompressed(t, func(t *rapid.T, f *fixture) {
		s := &machine{fixture: f, model: model{
			documents: map[string]docstore.Document{}, tombstones: map[string]docstore.Tombstone{}, names: map[string]string{},
		}}
		defer s.MustClose(t)
		changes := func(t *rapid.T, tx *storage.WriteTx) {
			for range rapid.IntRange(2, 5).Draw(t, "changes") {
				s.change(t, tx)
				s.now = s.now.Add(time.Second)
			}
			s.checkAgainstModel(t, tx)
		}
		t.Repeat(map[string]func(*rapid.T){
			"one":     func(t *rapid.T) { s.MustUpdate(t, func(tx *storage.WriteTx) error { s.change(t, tx); return nil }) },
			"several": func(t *rapid.T) { s.MustUpdate(t, func(tx *storage.WriteTx) error { changes(t, tx); return nil }) },
			"dropped": func(t *rapid.T) {
				before := s.clone()
				s.MustRollBack(t, func(tx *storage.WriteTx) { changes(t, tx) })
				s.model = before
			},
			"reopen": func(t *rapid.T) { s.Reopen(t); s.newStore(2) },
			"":       func(t *rapid.T) { s.MustView(t, func(tx storage.Tx) { s.checkAgainstModel(t, tx) }) },
		})
	})
}
