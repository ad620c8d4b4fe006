package query_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/storage"
)

// subscribedIDs lists the documents that testDatabase.match passes to a Matcher, in order. The HiLo
// document must be last, because TestMatcher_AllDocsExcludesHiLo expects all but the last element.
var subscribedIDs = []string{"users/1", "users/2", "users/3", "orders/1", "orders/2", "orders/3", "people/1", "people/2", "Raven/Hilo/users"}

// newSubscriptionDatabase returns the database of newHeartRateDatabase with three users and a HiLo
// document added. users/3 lacks the fields Done, Tags and Boss.
func newSubscriptionDatabase(t testing.TB) *testDatabase {
	t.Helper()
	d := newHeartRateDatabase(t)
	d.putText(t, "users/1", `{"Name":"Ann","Age":31,"Done":true,"Tags":["a","b"],"Boss":"users/2","@metadata":{"@collection":"Users","seen":1}}`)
	d.putText(t, "users/2", `{"Name":"Al 🐦","Age":17,"Done":false,"Tags":[],"Boss":null,"@metadata":{"@collection":"Users"}}`)
	d.putText(t, "users/3", `{"Name":"Bob","Age":45,"@metadata":{"@collection":"Users"}}`)
	d.putText(t, "Raven/Hilo/users", `{"Max":32,"@metadata":{"@collection":"@hilo"}}`)
	return d
}

// batchOutput is the output of a subscription for the documents in subscribedIDs.
type batchOutput struct {
	ids, items, exceptions []string
	includes               query.BatchIncludes
}

// add validates and records the result of one call of Append or AppendRevision. The caller must
// have passed a buffer with the text "before" to that call, so that add can check that existing
// content is kept.
func (b *batchOutput) add(t testing.TB, id string, item []byte, m query.Match) {
	t.Helper()
	text, ok := strings.CutPrefix(string(item), "before")
	if !ok || m.OK != (text != "") {
		t.Fatalf("%s: got match %+v with output %s, want the prefix kept and an item if and only if Match.OK", id, m, item)
	}
	if !m.OK {
		return
	}
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatalf("want valid JSON, got the error %v in %s", err, text)
	}
	meta, _ := doc.Root().Field("@metadata")
	gotID, _ := meta.Field("@id")
	if vector, _ := meta.Field("@change-vector"); gotID.Str() != id || vector.Str() == "" {
		t.Errorf("the item of %s lacks its ID or change vector: %s", id, text)
	}
	b.ids, b.items, b.exceptions = append(b.ids, id), append(b.items, text), append(b.exceptions, m.Exception)
}

func (d *testDatabase) newMatcher(t testing.TB, text string) *query.Matcher {
	t.Helper()
	m, err := query.NewMatcher(text, query.MatcherOptions{Scripts: d.scripts})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (d *testDatabase) view(t testing.TB, fn func(tx *storage.ReadTx) error) {
	t.Helper()
	if err := d.env.View(fn); err != nil {
		t.Fatal(err)
	}
}

// match passes each document of subscribedIDs to m, in one batch that is resumed in a new snapshot
// for each document.
func (d *testDatabase) match(t testing.TB, m *query.Matcher) (b batchOutput) {
	t.Helper()
	var matches *query.MatchBatch
	for _, id := range subscribedIDs {
		d.view(t, func(tx *storage.ReadTx) error {
			if matches == nil {
				matches = m.Begin(t.Context(), tx, d.queryDatabase())
			}
			matches.Resume(tx)
			doc, _, err := d.store.Get(tx, id)
			if err != nil {
				return err
			}
			item, match, err := matches.Append([]byte("before"), &doc)
			b.add(t, id, item, match)
			return err
		})
	}
	d.view(t, func(tx *storage.ReadTx) (err error) {
		matches.Resume(tx)
		b.includes, err = matches.Includes()
		return err
	})
	return b
}

// conditionCases pairs queries with the documents that they match: "13" means users/1 and users/3.
var conditionCases = [][2]string{
	{"from 'Users' as doc", "123"},
	{"from users", "123"},
	{"from Users (Revisions = false);", "123"},
	{"from Users where Age < 31", "2"},
	{"from Users as u where u.Name == 'ann' or Age in (45, 46)", "13"},
	{"from Users where exact(Name = 'ann')", ""},
	{"from Users where not (Age between 18 and 40) and startsWith(Name, 'b')", "3"},
	{"from Users as u where id(u) = 'USERS/2' or exists(@metadata.seen)", "12"},
	{"from Users where Tags.Count = 0 or Name.Length = 3 and Age > 40", "23"},
	{"from Users where @metadata.@id = 'users/3'", "3"},
	// A missing field is null.
	{"from Users where Done != true", "23"},
	{"from Users where Boss = null", "23"},
	{"from Users where Boss != null", "1"},
	{"from Users where Done in (null, true)", "13"},
	{"from Users where not (Boss in (null))", "1"},
	{"from Users where Boss all in (null)", "23"},
	{"from Users where Done all in (null, true)", ""},
	{"from Users where exists(Done) and Done in (null, true)", "1"},
	{"from Users as u where u.Boss == undefined", "23"},
	{"from Users where Name != Nickname", "123"},
	// Conditions in JavaScript.
	{"from Users as u where u.Name.startsWith('A') && u.Age >= 18", "1"},
	{"from Users as u where u.Done", "1"},
	{"from Users as u where !u.Done", "23"},
	{"from Users as u where u.Name === 'ann'", ""},
	{"from Users as u where u.Tags.length > 1", "1"},
	{"from Users as u where 18 < u.Age", "13"},
	{"from Users as u where (u.Age + 1) * 2 > 64", "3"},
	{"from Users as u where u.Name.endsWith('🐦')", "2"},
	{"from Users as u where u.No.Such.Field > 1 || /^B/.test(u.Name)", "3"},
	{"from Users as u where u.Tags.some(t => { const order = t; return order == 'b' })", "1"},
	{"from Users as u where u.Age = 17 && !u.Done", "2"},
	{"from Users as u where id(u).endsWith('3') || getMetadata(u).seen", "13"},
	{"from Users as u where load(u.Boss).Age < 18 && new Date() > new Date(0)", "1"},
	{"from Users as u where `${u.Age} and ${u.Name}` == '17 and Al 🐦' // select\n", "2"},
	{"from Users where this.Age > 40", "3"},
	{"from Users where Name.startsWith('A') && Math.abs(Age) < 18", "2"},
	{"from Users where Done", "1"},
	// RQL and JavaScript combined.
	{"from Users as u where u.Name.startsWith('A') and not u.Done", "2"},
	{"from Users as u where Age in (17, 45) and (!u.Tags or u.Age % 2 == 0)", "3"},
	{"from Users as u where u.Done OR name = 'x'\r\ninclude u.Boss", "1"},
	{"from Users as u load u.Boss as b where b.Age = 17", "1"},
	{"from Users as u where b.Name.length > 1 load u.Boss as b", "1"},
	// Declared functions.
	{"declare function isBig(d) { return d.Tags.length; } from Users as d where isBig(d)", "1"},
	{"declare function age(d) { return d.Age } from Users as d where age(d) = 45 or age(d) + 1 == 18", "23"},
	{"declare function over(d, n = Math.max(1, 40), s = ')') {\n return d.Age > n\n}\nfrom Users where over(this)", "3"},
}

func TestMatcher_Conditions(t *testing.T) {
	d := newSubscriptionDatabase(t)
	for _, c := range conditionCases {
		b := d.match(t, d.newMatcher(t, c[0]))
		got := strings.ReplaceAll(strings.Join(b.ids, ""), "users/", "")
		if exceptions := strings.Join(b.exceptions, ""); got != c[1] || exceptions != "" {
			t.Errorf("%s: matched users %q, want %q; exceptions: %s", c[0], got, c[1], exceptions)
		}
	}
}

func TestMatcher_PrefilterTreatsMissingAsNullInList(t *testing.T) {
	m, err := query.NewMatcher("from Users where Age > 1 and S in (null, 'a')", query.MatcherOptions{})
	if err != nil {
		t.Fatal(err)
	}
	set := condition.NewSet([]*condition.Member{m.Prefilter()})
	cases := map[string]bool{`{"Age":2}`: true, `{"Age":2,"S":null}`: true, `{"Age":2,"S":"a"}`: true, `{"Age":2,"S":"b"}`: false}
	for text, want := range cases {
		doc, err := jsondoc.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := len(set.Match(&docstore.Document{ID: "users/1", Data: doc})) == 1; got != want {
			t.Errorf("%s: matched %t, want %t", text, got, want)
		}
	}
}

func TestMatcher_NeedsNoEngineForRQL(t *testing.T) {
	d := newSubscriptionDatabase(t)
	d.scripts = nil
	b := d.match(t, d.newMatcher(t, "from Users as u where u.Age > 20 and Done != true select { Who: u.Name } include Boss"))
	if len(b.items) != 1 || withoutMetadata(t, b.items[0]) != `{"Who":"Bob"}` {
		t.Errorf("got the items %q, want one for Bob", b.items)
	}
}

func TestMatcher_AllDocsExcludesHiLo(t *testing.T) {
	d := newSubscriptionDatabase(t)
	m := d.newMatcher(t, "from @all_docs")
	if diff := gocmp.Diff(d.match(t, m).ids, subscribedIDs[:len(subscribedIDs)-1]); diff != "" || m.Collection() != "" {
		t.Errorf("Collection() = %q, want it empty; IDs (-got +want):\n%s", m.Collection(), diff)
	}
	if got := d.match(t, d.newMatcher(t, "from @hilo")).ids; len(got) != 1 {
		t.Errorf("from @hilo matched %q, want one document", got)
	}
}

func TestMatcher_Projections(t *testing.T) {
	d := newSubscriptionDatabase(t)
	wantItems := func(text string, want ...string) {
		t.Helper()
		var got []string
		for _, item := range d.match(t, d.newMatcher(t, text)).items {
			if !strings.Contains(item, `"@projection":true`) || !strings.Contains(item, `"@collection":"`) {
				t.Errorf("%s: the metadata of %s lacks @projection or @collection", text, item)
			}
			got = append(got, withoutMetadata(t, item))
		}
		if diff := gocmp.Diff(got, want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", text, diff)
		}
	}
	wantItems("from Users as u where u.Done select { Name: u.Name, Id: id(u) }", `{"Name":"Ann","Id":"users/1"}`)
	wantItems("from Users where Age > 40 select Name, Age as Years", `{"Name":"Bob","Years":45}`)
	wantItems("from Orders as o where o.Number load o.Company as c select { City: c.City.toUpperCase() }", `{"City":"LONDON"}`)
	wantItems("declare function project(d) { if (d.Age > 40) return { Age: d.Age, Older: true }; return { Age: d.Age }; }\n from Users as d where d.Age > 20 select project(d)",
		`{"Age":31}`, `{"Age":45,"Older":true}`)
	// A projection that returns null or undefined skips the document.
	wantItems("declare function f(d) { if (d.Age == 17) return { a: 1 }; if (d.Done) return null } from Users as d select f(d)", `{"a":1}`)
}

// The function f runs the given body only for users/2, the second of three documents. For every
// document it then runs a loop that uses a large part of the limit of 10,000 steps, so a limit
// shared by all documents would be exceeded.
func TestMatcher_ScriptErrorAffectsOneDocument(t *testing.T) {
	d := newSubscriptionDatabase(t)
	wantException := func(body, want string) {
		t.Helper()
		declared := "declare function f(d) {\n if (d.Age == 17) { " + body + " }\n for (let i = 0; i < 4000; i++); return { a: 1 } } from Users as d "
		for _, text := range []string{declared + "where f(d) include Boss", declared + "select f(d)"} {
			b := d.match(t, d.newMatcher(t, text))
			if len(b.ids) != 3 || b.exceptions[0] != "" || !strings.Contains(b.exceptions[1], want) ||
				b.exceptions[2] != "" || withoutMetadata(t, b.items[1]) != "{}" {
				t.Errorf("%s: got items %q and exceptions %q, want three items, of which only the second has the exception", text, b.items, b.exceptions)
			}
		}
	}
	wantException("throw new Error('boom')", "line 2, column 36: Error: boom")
	// the limit is per document; unused steps do not carry over
	wantException("for (let i = 0; i < 6000; i++);", "10000 steps")
	wantException("put('a', {})", "put() is not available")
}

func TestMatcher_CanceledContextIsNotADocumentError(t *testing.T) {
	d := newSubscriptionDatabase(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	d.view(t, func(tx *storage.ReadTx) error {
		doc, _, err := d.store.Get(tx, "users/1")
		item, m, appendErr := d.newMatcher(t, "from Users where Age + 1").Begin(ctx, tx, d.queryDatabase()).Append(nil, &doc)
		if !errors.Is(appendErr, context.Canceled) || m.OK || item != nil {
			t.Errorf("Append() = %s, %+v, %v, want no item and context.Canceled", item, m, appendErr)
		}
		return err
	})
}

// includedIDs returns the keys of a JSON object from BatchIncludes. It fails the test if text is
// not valid JSON.
func includedIDs(t testing.TB, text []byte) (ids []string) {
	t.Helper()
	if text == nil {
		return nil
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		t.Fatalf("want valid JSON, got the error %v in %s", err, text)
	}
	for id := range doc.Root().Fields() {
		ids = append(ids, id)
	}
	return ids
}

func TestMatcher_IncludesDocuments(t *testing.T) {
	d := newSubscriptionDatabase(t)
	wantIncluded := func(text string, want ...string) {
		t.Helper()
		if diff := gocmp.Diff(includedIDs(t, d.match(t, d.newMatcher(t, text)).includes.Documents), want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", text, diff)
		}
	}
	wantIncluded("from Orders as doc\ninclude doc.Company,doc.Lines[].Product", "companies/1", "products/1", "products/2", "companies/2")
	wantIncluded("from Orders where Freight < 20 include Company", "companies/2")
	wantIncluded("from Orders include Nothing")
	wantIncluded("from Orders as o select { roles: { buyer: { id: o.Company } } } include roles[].id", "companies/1", "companies/2")
	wantIncluded("from Orders as o select { who: o.Company } include who", "companies/1", "companies/2")
	wantIncluded("declare function f(o) { include(o.Company); return o.Number ? null : {} } from Orders as o select f(o) include Lines[].Product", "companies/2")
}

// The arguments of wantIncluded are the include clause and the expected Counters, CounterNames and
// TimeSeries of the batch. unclosedSeriesJSON returns the last entry of people/1 as a range with
// the given start. It omits the final brace, so that a case can add another document.
func TestMatcher_IncludesCountersAndSeries(t *testing.T) {
	d := newSubscriptionDatabase(t)
	var likes string
	d.update(t, func(tx *storage.WriteTx) error {
		if _, err := d.store.ChangeCounters(tx, "people/1", []counter.Op{{Name: "likes", Kind: counter.Increment, Value: 3}}); err != nil {
			return err
		}
		c, _, err := d.store.Counter(tx, "people/1", "likes")
		likes = fmt.Sprintf(`{"DocumentId":"people/1","CounterName":"likes","TotalValue":3,"Etag":%d,"ChangeVector":%q,"CounterValues":null}`,
			c.Etag, c.ChangeVector)
		return err
	})
	wantIncluded := func(include, counters, names, series string) {
		t.Helper()
		in := d.match(t, d.newMatcher(t, "from People as doc include "+include)).includes
		if diff := gocmp.Diff([]string{string(in.Counters), string(in.CounterNames), string(in.TimeSeries)}, []string{counters, names, series}); diff != "" {
			t.Errorf("%s (-got +want):\n%s", include, diff)
		}
	}
	wantIncluded("counters('likes'),counters('dislikes')", `{"people/1":[`+likes+`,null],"people/2":[null,null]}`,
		`{"people/1":["likes","dislikes"],"people/2":["likes","dislikes"]}`, "")
	wantIncluded("counters()", `{"people/1":[`+likes+`],"people/2":[]}`, `{"people/1":[],"people/2":[]}`, "")
	wantIncluded("counters(doc.Doctor, 'likes')", `{"people/2":[null]}`, `{"people/2":["likes"]}`, "")

	const entry = `{"Entries":[{"Timestamp":"2024-03-01T12:10:00.0000000Z","Tag":"watches/b","Values":[67,7],"IsRollup":false}],`
	unclosedSeriesJSON := func(from string) string {
		return `{"people/1":{"HeartRate":[` + entry + `"From":"2024-03-01T` + from + `:00.0000000Z","To":null,"TotalResults":1}]}`
	}
	wantIncluded("timeseries('@all_timeseries', last(1))", "", "", unclosedSeriesJSON("12:10")+"}")
	wantIncluded("timeseries('HeartRate', last(600, 'Second'))", "", "",
		unclosedSeriesJSON("12:00")+`,"people/2":{"HeartRate":[{"Entries":[],"From":null,"To":null,"TotalResults":0}]}}`)
	wantIncluded("timeseries('@all_timeseries', '2024-03-01T12:01:00.0000000Z', null)", "", "", unclosedSeriesJSON("12:01")+"}")
}

// The JSON of the 200,000 entries exceeds batchIncludedBytesMax, so the batch must omit its time
// series, but still include its documents.
func TestMatcher_OmitsOversizedIncludes(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 200,000 entries")
	}
	d := newSubscriptionDatabase(t)
	entries := make([]timeseries.Entry, 200_000)
	for i := range entries {
		entries[i] = timeseries.Entry{At: timeseries.Instant(i), Values: []float64{1}, Tag: "a tag that takes room"}
	}
	d.update(t, func(tx *storage.WriteTx) error {
		_, err := d.store.ChangeSeries(tx, bundle.SeriesChange{ID: "people/2", Name: "Long", Appends: entries})
		return err
	})
	if b := d.match(t, d.newMatcher(t, "from People include Doctor, timeseries('Long', null, null)")); b.includes.TimeSeries != nil || b.includes.Documents == nil {
		t.Errorf("included %d bytes of time series and %d of documents, want documents only", len(b.includes.TimeSeries), len(b.includes.Documents))
	}
}

// newRevision returns revision n of users/1. fields holds its JSON properties, each followed by a
// comma.
func newRevision(t testing.TB, n int, fields string, flags docstore.Flags) *docstore.Document {
	t.Helper()
	data, err := jsondoc.Parse([]byte(`{` + fields + `"@metadata":{"@collection":"Users"}}`))
	if err != nil {
		t.Fatal(err)
	}
	return &docstore.Document{ID: "users/1", Collection: "Users", ChangeVector: fmt.Sprintf("A:%d-x", n), Data: data, Flags: flags}
}

// history holds five revisions of users/1, of which the fourth is a deletion. Its leading nil is
// the predecessor of the first revision. allItems[i] is the item that pairs revision i+1 with its
// predecessor, and the cases select from these items.
func TestMatcher_Revisions(t *testing.T) {
	d := newSubscriptionDatabase(t)
	history := []*docstore.Document{
		nil, newRevision(t, 1, `"Age":1,"Boss":"users/2",`, 0), newRevision(t, 2, `"Age":2,"Boss":"users/3",`, 0), newRevision(t, 3, `"Age":2,`, 0),
		newRevision(t, 4, ``, docstore.DeleteRevision), newRevision(t, 5, `"Age":5,`, 0),
	}
	run := func(queryTail string) (b batchOutput) {
		t.Helper()
		m := d.newMatcher(t, "from 'Users' (Revisions = true) "+queryTail)
		d.view(t, func(tx *storage.ReadTx) (err error) {
			matches := m.Begin(t.Context(), tx, d.queryDatabase())
			for i := 1; i < len(history) && err == nil; i++ {
				item, match, appendErr := matches.AppendRevision([]byte("before"), history[i-1], history[i])
				b.add(t, "users/1", item, match)
				err = appendErr
			}
			if err == nil {
				b.includes, err = matches.Includes()
			}
			return err
		})
		if !m.MatchesRevisions() || strings.Join(b.exceptions, "") != "" {
			t.Errorf("%s: Revisions() = %v with exceptions %q, want true and none", queryTail, m.MatchesRevisions(), b.exceptions)
		}
		return b
	}
	allItems := run("as doc").items
	revisionJSON := func(i int) string { return string(history[i].AppendJSON(nil)) }
	for i, want := range []string{
		revisionJSON(1) + `,"Previous":null`, revisionJSON(2) + `,"Previous":` + revisionJSON(1), revisionJSON(3) + `,"Previous":` + revisionJSON(2),
		`null,"Previous":` + revisionJSON(3), revisionJSON(5) + `,"Previous":null`,
	} {
		if got := withoutMetadata(t, allItems[i]); got != `{"Current":`+want+`}` {
			t.Errorf("item %d = %s, want the revision paired with its predecessor", i, got)
		}
	}
	wantItems := func(queryTail string, want ...string) {
		t.Helper()
		if diff := gocmp.Diff(run(queryTail).items, want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", queryTail, diff)
		}
	}
	wantItems("where true", allItems...)
	wantItems("as d where d.Previous != null && d.Current.Age > d.Previous.Age", allItems[1])
	wantItems("where Previous.Age != Current.Age", allItems[0], allItems[1], allItems[3], allItems[4])
	wantItems("where Current = null", allItems[3])
	wantItems("as d where id(d.Previous) == id(d) && getMetadata(d.Previous)['@change-vector'] < getMetadata(d)['@change-vector'] && load(id(d)).Age == 31",
		allItems[1:4]...)
	if got := withoutMetadata(t, run("as d select { From: d.Previous.Age, To: d.Current.Age }").items[1]); got != `{"From":1,"To":2}` {
		t.Errorf("projection = %s, want From 1 and To 2", got)
	}
	if got := includedIDs(t, run("as d where d.Current.Boss = 'users/3' include d.Current.Boss, d.Previous.Boss").includes.Documents); len(got) != 2 {
		t.Errorf("included %q, want two documents", got)
	}
}

func TestAppendDeleted(t *testing.T) {
	got := query.AppendDeleted(nil, &docstore.Tombstone{
		ID: `a"b`, Collection: "Users", ChangeVector: "A:1-x", DeletedAt: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC),
	})
	const want = `{"@metadata":{"@collection":"Users","@change-vector":"A:1-x","@id":"a\"b","@last-modified":"2030-01-02T03:04:05.0000000Z","@deleted":true}}`
	if string(got) != want {
		t.Errorf("AppendDeleted() = %s, want the tombstone's metadata with @deleted", got)
	}
}

// The map pairs an OrderBy path with the expected key. The paths in the second list are invalid:
// they are not paths at all, or do not name a field of the document itself.
func TestMatcher_OrderingKey(t *testing.T) {
	doc := newRevision(t, 1, `"Customer":"Companies/1","Order":7.0,"To":{"City":"Oslo"},"None":null,"Tags":["A",1],`, 0)
	for path, want := range map[string]string{
		"": "", "Customer": "companies/1", "u.To.City": "oslo", "Order": "7", "None": "", "Missing.Too": "", "Tags": `["a",1]`, "@metadata.@id": "users/1",
	} {
		m, err := query.NewMatcher("from Users as u", query.MatcherOptions{OrderBy: path})
		if err != nil {
			t.Fatal(err)
		}
		if got := m.OrderingKey(doc); got != want {
			t.Errorf("with OrderBy %q, OrderingKey() = %q, want %q", path, got, want)
		}
	}
	for _, path := range []string{"u", "b.Name", "a, b", "a.", "1", "a && b"} {
		_, err := query.NewMatcher("from Users as u load Boss as b", query.MatcherOptions{OrderBy: path})
		if fault.Of(err) != fault.Invalid || !strings.HasPrefix(err.Error(), "option OrderBy: line 1, column") {
			t.Errorf("NewMatcher() with OrderBy %q = %v, want an invalid-option error with a position", path, err)
		}
	}
}

// rejectionCases pairs invalid queries with a part of the expected message. A ‸ marks the position
// of the error.
var rejectionCases = [][2]string{
	{"from Users ‸order by Name", "set the option OrderBy"},
	{"from Users as u where !u.Done ‸order by Name", "cannot use order by"},
	{"from Users ‸group by Name", "map-reduce"},
	{"from Users where Age > 1 ‸limit 5", "batch size"},
	{"from Users ‸filter Age > 1", "after where"},
	{"from Users ‸update { this.a = 1 }", "in the worker"},
	{"from index ‸'Users/ByName'", "name a collection"},
	{"from Users (‸Age = 1)", "(Revisions = true)"},
	{"from Users where Age > ‸$age", "cannot use parameters"},
	{"from Users as u where (!u.Done && u.Age > ‸$age)", "cannot use parameters"},
	{"from Users include counters(‸$names)", "cannot use parameters"},
	{"from Users where Age > 1 and (‸search(Name, 'a'))", "cannot use search()"},
	{"from Users where Due < ‸now()", "option Delayed"},
	{"from Users where ‸lucene(Name, 'a*')", "cannot use lucene()"},
	{"from Users where ‸boost(Age > 1, 2)", "no score"},
	{"from Users where ‸spatial.within(Place, spatial.circle(1, 2, 3))", "spatial.distance"},
	{"from Users ‸select distinct Name", "one by one"},
	{"from Users select ‸facet(Name)", "one by one"},
	{"from Users select ‸count()", "one by one"},
	{"from Users include ‸timings()", "counters() and timeseries()"},
	{"from Users include ‸cmpxchg(Name)", "counters() and timeseries()"},
	{"from Users where‸", "expected a condition"},
	{"from Users where ‸select Name", "expected a condition"},
	{"from Users where Age >‸", "expected a value"},
	{"from Users where Age ‸betwen 1 and 2", "between"}, //nolint:misspell // the mistake under test
	{"from Users where Age > 1 ‸selct Name", "select"},
	{"from Users where Name = ‸'open", "not closed"},
	{"from Users as u where u.Tags.some‸(t => t", "not closed"},
	{"from Users as u where u.Done‸]", "has no matching opening bracket"},
	{"from Users as u where u.Name.trim() ‸in ('a')", "includes(value)"},
	{"from Users as u where !(u.Done ‸and u.Old)", "write &&"},
	{"from Users as u where u.Age +‸* 2", "unexpected token"},
	{"from Users as u where u.Done && ‸isBig(u)", "unknown function 'isBig'"},
	{"declare function f(d, n = ‸) { } from Users", "expected a value"},
	{"from Users as u select { a: ‸; }", "unexpected token"},
}

func TestNewMatcher_RejectsInvalidQueries(t *testing.T) {
	d := newShopDatabase(t)
	for _, c := range rejectionCases {
		before, after, _ := strings.Cut(c[0], "‸")
		_, err := query.NewMatcher(before+after, query.MatcherOptions{Scripts: d.scripts})
		position := fmt.Sprintf("line 1, column %d:", len(before)+1)
		if fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), c[1]) || !strings.Contains(err.Error(), position) {
			t.Errorf("%s: want %q at %s, got %v", c[0], c[1], position, err)
		}
	}
	// These exceed rql.ScriptConditionsMax, rql.DepthMax and rql.SubscriptionBytesMax, in that
	// order.
	for _, text := range []string{
		"from Users where " + strings.Repeat("Done or ", 65) + "true", "from Users where " + strings.Repeat("(", 200),
		"from Users" + strings.Repeat(" ", 256<<10),
	} {
		if _, err := query.NewMatcher(text, query.MatcherOptions{}); fault.Of(err) != fault.TooLarge {
			t.Errorf("NewMatcher(%.40s) = %v, want an error of kind fault.TooLarge", text, err)
		}
	}
}

func TestMatchBatch_PassThroughDoesNotAllocate(t *testing.T) {
	d := newSubscriptionDatabase(t)
	d.view(t, func(tx *storage.ReadTx) error {
		doc, _, err := d.store.Get(tx, "users/1")
		matches, buf := d.newMatcher(t, "from users").Begin(t.Context(), tx, d.queryDatabase()), make([]byte, 0, 1024)
		if n := testing.AllocsPerRun(10, func() { _, _, _ = matches.Append(buf, &doc) }); n > 0 {
			t.Errorf("Append() made %v allocations, want 0", n)
		}
		return err
	})
}

// FuzzMatcher checks that a query is either rejected as a user error, or produces valid items for
// every document without an error.
func FuzzMatcher(f *testing.F) {
	for i, c := range append(slices.Clip(conditionCases), rejectionCases...) {
		if !testing.Short() || i%8 == 0 {
			f.Add(strings.ReplaceAll(c[0], "‸", ""))
		}
	}
	d := newSubscriptionDatabase(f)
	f.Fuzz(func(t *testing.T, text string) {
		m, err := query.NewMatcher(text, query.MatcherOptions{Scripts: d.scripts})
		if err != nil {
			if kind := fault.Of(err); kind != fault.Invalid && kind != fault.TooLarge || err.Error() == "" {
				t.Fatal(err)
			}
			return
		}
		in := d.match(t, m).includes
		for _, text := range [][]byte{in.Documents, in.Counters, in.CounterNames, in.TimeSeries} {
			includedIDs(t, text)
		}
	})
}

func BenchmarkMatches(b *testing.B) {
	d := newSubscriptionDatabase(b)
	doc := newRevision(b, 1, `"Name":"Ann","Age":31,"Text":"`+strings.Repeat("x", 1000)+`",`, 0)
	for _, c := range [][2]string{{"plain", ""}, {"rql", "where Age > 1"}, {"script", "where u.Name.startsWith('A')"}, {"projection", "select { N: u.Name }"}} {
		b.Run(c[0], func(b *testing.B) {
			d.view(b, func(tx *storage.ReadTx) (err error) {
				matches := d.newMatcher(b, "from Users as u "+c[1]).Begin(b.Context(), tx, d.queryDatabase())
				var buf []byte
				b.ReportAllocs()
				for b.Loop() {
					buf, _, err = matches.Append(buf[:0], doc)
				}
				return err
			})
		})
	}
}
