package client_test

import (
	"fmt"
	"iter"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// newUserStore returns a store with the documents users/1 to users/n, which all refer to
// companies/1.
func newUserStore(tb testing.TB, n int) *client.Store {
	tb.Helper()
	store := rookerytest.New(tb)
	docs := map[string]any{"companies/1": &company{Name: "Acme"}}
	for i := 1; i <= n; i++ {
		docs[fmt.Sprintf("users/%d", i)] = &user{Name: fmt.Sprint("user ", i), Company: "companies/1"}
	}
	putDocuments(tb, store, docs)
	return store
}

// collectIDs collects the IDs of the users that rows yields.
func collectIDs(tb testing.TB, rows iter.Seq2[*user, error]) []string {
	tb.Helper()
	var list []string
	for u, err := range rows {
		must(tb, err)
		list = append(list, u.ID)
	}
	return list
}

func TestLoadMany_OneRequestAndNilForMissing(t *testing.T) {
	store := newUserStore(t, 3)
	s := store.Session()
	first := load[user](t, s, "users/1")
	docs, err := client.LoadMany[user](t.Context(), s, []string{"users/1", "users/2", "Users/2", "users/nobody", ""})
	must(t, err)
	if docs["users/1"] != first || docs["users/2"] == nil || docs["Users/2"] != docs["users/2"] || docs["users/nobody"] != nil {
		t.Errorf("LoadMany = %v, want one pointer per document and nil for the missing ID", docs)
	}
	if _, ok := docs["users/nobody"]; !ok || len(docs) != 5 {
		t.Errorf("loaded %v, want an entry for each id", docs)
	}
	_, ok, err := client.Load[user](t.Context(), s, "users/NOBODY")
	if ok || err != nil || s.Requests() != 2 {
		t.Errorf("Load of an ID known to be missing = %v, %v after %d requests, want false, nil after 2", ok, err, s.Requests())
	}
}

// A list of IDs that is too long for a URL (see idsInURLBytesMax) is sent in the request body. The
// IDs of the missing documents consist mostly of characters that a URL would have to escape.
func TestLoadMany_LongListsGoIntoTheBody(t *testing.T) {
	store := newUserStore(t, 2)
	list := []string{"users/1", "users/2"}
	for i := range 100 {
		list = append(list, fmt.Sprintf("nothing/%d/%s", i, strings.Repeat("ü&?", 10)))
	}
	docs, err := client.LoadMany[user](t.Context(), store.Session(), list)
	must(t, err)
	if docs["users/2"] == nil || docs[list[50]] != nil || len(docs) != 102 {
		t.Errorf("LoadMany returned %d entries, users/2 = %v, want 102 entries and a document", len(docs), docs["users/2"])
	}
}

func TestInclude_SavesARequest(t *testing.T) {
	store := newUserStore(t, 1)
	s := store.Session()
	u, _, err := client.Load[user](t.Context(), s, "users/1", client.Include("Company"))
	must(t, err)
	if c := load[company](t, s, u.Company); c.Name != "Acme" || s.Requests() != 1 {
		t.Errorf("%+v after %d requests, want Acme after 1", c, s.Requests())
	}
	// Queries can include documents too.
	s = store.Session()
	for _, err := range client.Query[user](t.Context(), s, "from Users include Company") {
		must(t, err)
	}
	if c := load[company](t, s, "companies/1"); c.Name != "Acme" || s.Requests() != 1 {
		t.Errorf("%+v after %d requests, want Acme after 1", c, s.Requests())
	}
}

func TestLoad_UntrackedReturnsCopiesWhoseChangesAreIgnored(t *testing.T) {
	store := newUserStore(t, 1)
	for _, s := range []*client.Session{store.Session(), store.SessionWith(client.SessionOptions{Untracked: true})} {
		a, _, err := client.Load[user](t.Context(), s, "users/1", client.Untracked())
		must(t, err)
		b, _, err := client.Load[user](t.Context(), s, "users/1", client.Untracked())
		must(t, err)
		a.Age = 5
		if changed, err := s.HasChanges(); a == b || changed || err != nil {
			t.Errorf("same pointer = %v, HasChanges = %v, %v, want false, false, nil", a == b, changed, err)
		}
		if a.ID != "users/1" {
			t.Errorf("ID = %q, want users/1", a.ID)
		}
	}
}

// Besides tracking and statistics, this test covers the hint for a misspelled collection ("User"),
// Count, Page, First, a syntax error, and a query parameter that cannot be encoded.
func TestQuery_TracksResultsAndReportsStatistics(t *testing.T) {
	store := newUserStore(t, 5)
	s := store.Session()
	tracked := load[user](t, s, "users/3")
	var stats client.QueryStats
	found, err := client.All(client.Query[user](t.Context(), s, "from Users where id() in ($ids)",
		client.Param("ids", []string{"users/3", "users/4"}), client.Statistics(&stats)))
	must(t, err)
	if len(found) != 2 || found[0] != tracked && found[1] != tracked || stats.TotalResults != 2 || stats.NodeTag != "A" {
		t.Errorf("Query = %v with statistics %+v, want 2 results from node A, including the tracked pointer", found, stats)
	}
	found[0].Age = 9
	if changed, err := s.HasChanged(found[0]); !changed || err != nil {
		t.Errorf("HasChanged(modified result) = %v, %v, want true, nil", changed, err)
	}
	if stats.Hints() != nil {
		t.Errorf("unexpected hints: %+v", stats.Hints())
	}
	_, err = client.All(client.Query[user](t.Context(), s, "from User", client.Statistics(&stats)))
	if hints := stats.Hints(); err != nil || len(hints) != 1 || hints[0].Suggestion != "Users" {
		t.Errorf("Hints = %+v, %v, want one that suggests Users", hints, err)
	}
	_, err = client.All(client.Query[user](t.Context(), s, "from Users where Age > '1'", client.Statistics(&stats)))
	if hints := stats.Hints(); err != nil || len(hints) != 1 || hints[0].Query == "" {
		t.Errorf("Hints = %+v, %v, want one that proposes a query", hints, err)
	}
	if n, err := client.Count(t.Context(), s, "from Users"); n != 5 || err != nil {
		t.Errorf("Count = %d, %v, want 5", n, err)
	}
	if got := collectIDs(t, client.Query[user](t.Context(), s, "from Users", client.Page(1, 2))); len(got) != 2 {
		t.Errorf("Page(1, 2) = %v, want 2 results", got)
	}
	u, ok, err := client.First(client.Query[user](t.Context(), s, "from Users where id() = 'users/2'"))
	if err != nil || !ok || u.Name != "user 2" {
		t.Errorf("First = %v, %v, %v, want user 2", u, ok, err)
	}
	if u, ok, err := client.First(client.Query[user](t.Context(), s, "from Nothing")); u != nil || ok || err != nil {
		t.Errorf("First of an empty result = %v, %v, %v, want nil, false, nil", u, ok, err)
	}

	_, err = client.All(client.Query[user](t.Context(), s, "from Users where"))
	if e := errorAs[*client.QueryError](t, err); !strings.Contains(e.Message, "line 1") {
		t.Errorf("Message = %q, want it to name line 1", e.Message)
	}
	_, err = client.All(client.Query[user](t.Context(), s, "from Users where id() = $p", client.Param("p", func() {})))
	wantAs[*client.UsageError](t, err)
}

func TestLoadStartingWith(t *testing.T) {
	store := newUserStore(t, 12)
	check := func(q client.PrefixQuery, want ...string) {
		t.Helper()
		s := store.Session()
		if diff := cmp.Diff(collectIDs(t, client.LoadStartingWith[user](t.Context(), s, q)), want); diff != "" {
			t.Errorf("%+v (-got +want):\n%s", q, diff)
		}
		if diff := cmp.Diff(collectIDs(t, client.StreamStartingWith[user](t.Context(), s, q)), want); diff != "" {
			t.Errorf("streamed %+v (-got +want):\n%s", q, diff)
		}
	}
	check(client.PrefixQuery{Prefix: "users/1"}, "users/1", "users/10", "users/11", "users/12")
	check(client.PrefixQuery{Prefix: "users/", Matches: "1?|2", Exclude: "*1"}, "users/10", "users/12", "users/2")
	check(client.PrefixQuery{Prefix: "USERS/", StartAfter: "users/7", PageSize: 1}, "users/8")
	check(client.PrefixQuery{Prefix: "users/1", Start: 2}, "users/11", "users/12")
	check(client.PrefixQuery{Prefix: "nothing"})
	for _, err := range client.LoadStartingWith[user](t.Context(), store.Session(), client.PrefixQuery{Prefix: "users/"}) {
		must(t, err)
		break // breaking out early is allowed
	}
	_, err := client.All(client.LoadStartingWith[user](t.Context(), store.Session(), client.PrefixQuery{}))
	wantAs[*client.UsageError](t, err)
}

func TestStream_YieldsUntrackedResults(t *testing.T) {
	store := newUserStore(t, 300)
	s := store.Session()
	var stats client.QueryStats
	if n := len(collectIDs(t, client.Stream[user](t.Context(), s, "from Users", client.Statistics(&stats)))); n != 300 || stats.TotalResults != 300 {
		t.Errorf("%d rows and TotalResults %d, want 300 for both", n, stats.TotalResults)
	}
	n := 0
	for u, err := range client.Stream[user](t.Context(), s, "from Users") {
		must(t, err)
		u.Age = 99
		if n++; n == 3 {
			break
		}
	}
	if changed, err := s.HasChanges(); changed || err != nil || s.Requests() != 2 {
		t.Errorf("HasChanges = %v, %v after %d requests, want false, nil after 2", changed, err, s.Requests())
	}
	_, err := client.All(client.Stream[user](t.Context(), s, "from Users where"))
	wantAs[*client.QueryError](t, err)
}

// Send runs all lazy loads and queries in one request, and an invalid query fails alone. Calling
// Value before Send is a *UsageError.
func TestLazily_OneRequestForAll(t *testing.T) {
	store := newUserStore(t, 3)
	s := store.Session()
	load[user](t, s, "users/1")
	batch := s.Lazily()
	tracked := client.LazyLoad[user](batch, []string{"users/1"}) // already loaded
	twoIDs := client.LazyLoad[user](batch, []string{"users/2", "users/nobody"}, client.Include("Company"))
	missing := client.LazyLoad[user](batch, []string{"users/nobody2"})
	all := client.LazyQuery[user](batch, "from Users")
	bad := client.LazyQuery[user](batch, "from")
	_, err := tracked.Value()
	wantAs[*client.UsageError](t, err)
	must(t, batch.Send(t.Context()))
	if s.Requests() != 2 {
		t.Errorf("%d requests, want 2", s.Requests())
	}
	if docs, err := tracked.Value(); err != nil || docs["users/1"] != load[user](t, s, "users/1") {
		t.Errorf("lazy load of a tracked document = %v, %v, want the tracked pointer", docs, err)
	}
	docs, err := twoIDs.Value()
	if err != nil || docs["users/2"].Name != "user 2" || docs["users/nobody"] != nil {
		t.Errorf("lazy load of two IDs = %v, %v, want user 2 and nil", docs, err)
	}
	if docs, err := missing.Value(); err != nil || docs["users/nobody2"] != nil {
		t.Errorf("lazy load of a missing ID = %v, %v, want a nil entry", docs, err)
	}
	if rows, err := all.Value(); err != nil || len(rows) != 3 {
		t.Errorf("lazy query = %v, %v, want 3 results", rows, err)
	}
	_, err = bad.Value()
	wantAs[*client.QueryError](t, err)
	if load[company](t, s, "companies/1").Name != "Acme" || s.Requests() != 2 {
		t.Errorf("%d requests, want 2: the company was included", s.Requests())
	}
}

func TestLoadIfChangedAndExists(t *testing.T) {
	store := newUserStore(t, 1)
	s := store.Session()
	v, err := client.LoadIfChanged[user](t.Context(), s, "users/1", "A:0-x")
	must(t, err)
	if v.Doc == nil || v.Doc.ID != "users/1" || v.ChangeVector == "" || v.Missing {
		t.Errorf("LoadIfChanged with an old change vector = %+v, want the document", v)
	}
	again, err := client.LoadIfChanged[user](t.Context(), s, "users/1", v.ChangeVector)
	if err != nil || again.Doc != nil || again.ChangeVector != v.ChangeVector || again.Missing {
		t.Errorf("LoadIfChanged with the current change vector = %+v, %v, want only that change vector", again, err)
	}
	none, err := client.LoadIfChanged[user](t.Context(), s, "users/9", v.ChangeVector)
	if err != nil || none.Doc != nil || !none.Missing {
		t.Errorf("LoadIfChanged of a missing ID = %+v, %v, want Missing", none, err)
	}
	for id, want := range map[string]bool{"users/1": true, "USERS/1": true, "users/9": false, "": false} {
		if got, err := s.Exists(t.Context(), id); got != want || err != nil {
			t.Errorf("Exists(%q) = %v, %v, want true only for users/1", id, got, err)
		}
	}
}

func TestStore_CreatesListsAndDeletesDatabases(t *testing.T) {
	store := rookerytest.New(t)
	must(t, store.CreateDatabase(t.Context(), "Second", client.DatabaseOptions{Settings: map[string]string{"Odd": "1"}}))
	wantAs[*client.ConcurrencyError](t, store.CreateDatabase(t.Context(), "second", client.DatabaseOptions{}))
	names, err := store.Databases(t.Context())
	must(t, err)
	if diff := cmp.Diff(names, []string{"Second", rookerytest.Database}); diff != "" {
		t.Errorf("databases (-got +want):\n%s", diff)
	}
	putDocuments(t, store, map[string]any{"users/1": &user{}, "c/1": &company{}})
	stats, err := store.Stats(t.Context())
	must(t, err)
	if stats.CountOfDocuments != 2 || stats.DatabaseID == "" || stats.Collections["Users"] != 1 || stats.SizeOnDisk.SizeInBytes == 0 {
		t.Errorf("Stats = %+v, want 2 documents (1 in Users), a database ID and a size", stats)
	}
	must(t, store.DeleteDatabase(t.Context(), rookerytest.Database))
	_, err = store.Stats(t.Context())
	if e := errorAs[*client.DatabaseMissingError](t, err); e.Database != rookerytest.Database {
		t.Errorf("Database = %q, want the name of the deleted database", e.Database)
	}
	must(t, store.DeleteDatabase(t.Context(), "Second"))
	must(t, store.Close(t.Context()))
	must(t, store.Close(t.Context()))
	_, err = store.Databases(t.Context())
	if err != client.ErrClosed { //nolint:errorlint // the error must not be wrapped
		t.Errorf("Databases after Close = %v, want ErrClosed", err)
	}
}
