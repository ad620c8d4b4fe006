package client_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/client/rql"
	"github.com/rookerydb/rookery/rookerytest"
)

// object is an untyped JSON document.

type object = map[string]any

// nonStale is a query option that makes the query wait until its index is up to date.
var nonStale = client.WaitForNonStale(time.Minute)

// The clauses are added in reverse order, and must come out in the order that RQL requires.
//
// The tests in this file are for package rql. They are here rather than beside that package,
// because most of them need a server, which this test binary links anyway.
func TestBuilder_WritesClausesInRQLOrder(t *testing.T) {
	price := rql.Field("Price")
	q := rql.From("Teas").Offset(5).Limit(10).Include("Maker").Select(rql.ID(), price.As("Cost")).OrderBy(price.Descending(), rql.Field("Name")).
		Where(rql.Or(price.Between(1, 2), rql.Not(rql.Field("Tags[]").In("a", "b")))).Where(rql.Field("Name").Search("green"))
	text, parameters, err := q.Build()
	must(t, err)
	want := `from 'Teas' where ('Price' between $p0 and $p1 or not ('Tags[]' in ($p2, $p3))) and search('Name', $p4) ` +
		`order by 'Price' desc, 'Name' select id(), 'Price' as 'Cost' include 'Maker' limit $p5 offset $p6`
	if text != want || q.String() != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
	if diff := cmp.Diff(object{"p0": 1, "p1": 2, "p2": "a", "p3": "b", "p4": "green", "p5": 10, "p6": 5}, parameters); diff != "" {
		t.Error(diff)
	}
}

func TestBuilder_IsImmutable(t *testing.T) {
	base := rql.From("A")
	// Three appends leave spare capacity in the slices of base, which derived queries must not
	// share.
	for _, name := range []string{"a", "b", "c"} {
		base = base.GroupBy(name).Where(rql.Field(name).Exists()).OrderBy(rql.Field(name)).Select(rql.Field(name)).Include(name)
	}
	extend := func(name string) rql.Builder {
		return base.GroupBy(name).Where(rql.Field(name).Exists()).OrderBy(rql.Field(name)).Select(rql.Field(name)).Include(name)
	}
	first := extend("x")
	before := first.String()
	if extend("y"); first.String() != before {
		t.Errorf("extending the base changed a derived query from\n%s\nto\n%s", before, first)
	}
}

// newTeaStore returns a store with the document makers/1, and five teas that refer to it. Only
// teas/3 has a Note, which is null.
//
//	ID      Name          Price  Origin.Country  Tags     Picked
//	teas/0  Green Sencha  0      Japan           tea, t0  2020-01-01
//	teas/1  green mint    2      India           tea, t1  2021-01-01
//	teas/2  Black Assam   4      Japan           tea, t2  2022-01-01
//	teas/3  White Peony   6      India           tea, t0  2023-01-01
//	teas/4  Black Mint    8      Japan           tea, t1  2024-01-01
func newTeaStore(t *testing.T) *client.Store {
	t.Helper()
	store := rookerytest.New(t)
	s := store.Session()
	for i, name := range []string{"Green Sencha", "green mint", "Black Assam", "White Peony", "Black Mint"} {
		doc := object{
			"Name": name, "Price": 2 * i, "Origin": object{"Country": []string{"Japan", "India"}[i%2]}, "Maker": "makers/1",
			"Tags": []string{"tea", fmt.Sprint("t", i%3)}, "Picked": time.Date(2020+i, 1, 1, 0, 0, 0, 0, time.UTC),
		}
		if i == 3 {
			doc["Note"] = nil
		}
		must(t, s.Store(t.Context(), &doc, fmt.Sprint("teas/", i), client.InCollection("Teas")))
	}
	must(t, s.Store(t.Context(), &company{Name: "Acme"}, "makers/1"))
	must(t, s.SaveChanges(t.Context()))
	return store
}

// A built query returns the same results as the equivalent RQL text. The arguments of checkQuery
// are the expected number of results, the text, and the built query. checkWhere is the same for
// just the conditions of a where clause.
func TestBuilder_MatchesHandwrittenQueries(t *testing.T) {
	store := newTeaStore(t)
	must(t, store.PutIndexes(t.Context(), client.Index{Name: "Teas/ByName", Maps: []string{"from t in docs.Teas select new { t.Name }"}}))
	checkQuery := func(wantCount int, handwritten string, built rql.Builder) {
		t.Helper()
		want, err := client.All(client.Query[object](t.Context(), store.Session(), handwritten, nonStale))
		must(t, err)
		got, err := client.All(rql.Query[object](t.Context(), store.Session(), built, nonStale))
		must(t, err)
		if diff := cmp.Diff(want, got); diff != "" || len(got) != wantCount {
			t.Errorf("%s: %d results, want %d\n%s", built, len(got), wantCount, diff)
		}
	}
	name, price, tags, country, note := rql.Field("Name"), rql.Field("Price"), rql.Field("Tags"), rql.Field("Origin.Country"), rql.Field("Note")
	all := rql.From("Teas")
	checkWhere := func(wantCount int, handwritten string, c ...rql.Condition) {
		t.Helper()
		checkQuery(wantCount, "from Teas where "+handwritten+" order by Price", all.Where(c...).OrderBy(price))
	}
	// This query comes first and mentions the fields that the others need, so that its auto-index
	// serves them too. The conditions after Tags = 'tea' are there only for that purpose.
	checkWhere(2, "Origin.Country = 'india' and (Tags = 'tea' or Note = 1 or Picked = 1 or Name = 1 or exact(Name = 1) or search(Name, 'x'))",
		country.Equal("india"),
		rql.Or(tags.Equal("tea"), note.Equal(1), rql.Field("Picked").Equal(1), name.Equal(1), rql.Exact(name.Equal(1)), name.Search("x")))
	checkWhere(1, "Price * 2 - 1 = 11", price.Mul(2).Sub(1).Equal(11), price.Less(price.Add(1)), name.Like("%"))
	checkWhere(2, "Tags = 't1'", rql.Any("Tags", "t", rql.Field("t").Upper().Equal("T1")))
	checkQuery(2, `from Teas as a left join Teas as b on id(b) = id(a) unnest b.Tags as t where t = 'tea' group by Kind
		having count() > 0 order by Kind select case when a.Price > 3 then 'dear' else 'cheap' end as Kind,
		count(distinct b.Origin.Country) as N, sum(b.Price) as S, percentile(date_part('year', Picked), 25) as P`,
		all.LeftJoin("Teas", "b", rql.IDOf("b").Equal(rql.ID())).Unnest("b.Tags", "t").Where(rql.Field("t").Equal("tea")).
			GroupBy("Kind").Having(rql.Count().Greater(0)).OrderBy(rql.Field("Kind")).
			Select(rql.If(price.Greater(3), "dear", "cheap").As("Kind"), rql.Field("b.Origin.Country").CountDistinct().As("N"),
				rql.Sum("b.Price").As("S"), rql.Field("Picked").DatePart("year", "UTC").Percentile(25).As("P")))
	checkWhere(4, "Price != 2", price.NotEqual(2))
	checkWhere(1, "Price > 2 and Price < 6", price.Greater(2), price.Less(6))
	checkWhere(3, "Price >= 2 and Price <= 6", price.GreaterOrEqual(2), price.LessOrEqual(6))
	checkWhere(3, "Price between 2 and 6", price.Between(2, 6))
	checkWhere(2, "Picked >= '2023-01-01T00:00:00Z'", rql.Field("Picked").GreaterOrEqual(time.Date(2023, 1, 1, 2, 0, 0, 0, time.FixedZone("", 7200))))
	checkWhere(3, "Price in (0, 2, 8)", price.In([]int{0, 2}, 8))
	checkWhere(0, "Note in ()", note.In([]string(nil)))
	checkWhere(0, "Note in ()", note.In())
	checkWhere(2, "Tags all in ('tea', 't1')", tags.AllIn("tea", "t1"))
	checkWhere(1, "Note = null", note.Equal(nil))
	checkWhere(1, "exists(Note)", note.Exists())
	checkWhere(2, "startsWith(Name, 'green')", name.StartsWith("green"))
	checkWhere(1, "exact(startsWith(Name, 'green'))", rql.Exact(name.StartsWith("green")))
	checkWhere(2, "endsWith(Name, 'mint')", name.EndsWith("mint"))
	checkWhere(3, "search(Name, 'black mint')", name.Search("black mint"))
	checkWhere(1, "search(Name, 'black mint', and)", name.SearchAll("black mint"))
	checkWhere(1, "(Price = 0 or Price = 2) and Origin.Country = 'India'", rql.Or(price.Equal(0), price.Equal(2)), country.Equal("India"))
	checkWhere(3, "not (Price = 0 or Price = 2)", rql.Not(rql.Or(price.Equal(0), price.Equal(2))))
	checkWhere(1, "Price = 0", rql.Not(rql.Not(price.Equal(0))), rql.And())
	checkWhere(0, "Price = 99", rql.Or())
	chain := rql.Or()
	// Unless the builder flattens them, 200 nested Or calls exceed the server's limit on nested
	// parentheses.
	for i := range 200 {
		chain = rql.Or(chain, price.Equal(i+5))
	}
	checkWhere(2, "Price > 4", chain)

	checkQuery(6, "from @all_docs", rql.FromAll())
	checkQuery(1, "from Teas where id() = 'teas/1'", all.Where(rql.ID().Equal("teas/1")))
	checkQuery(1, "from index 'Teas/ByName' where Name = 'black mint'", rql.FromIndex("Teas/ByName").Where(name.Equal("black mint")))
	checkQuery(2, "from Teas order by Origin.Country, Price desc limit 1, 2", all.OrderBy(country, price.Descending()).Offset(1).Limit(2))
	checkQuery(1, "from Teas offset 4", all.Offset(4))
	checkQuery(3, "from Teas where search(Name, 'black mint') order by score()", all.Where(name.Search("black mint")).OrderBy(rql.Score()))
	checkQuery(5, "from Teas select Name, Origin.Country, Tags[] as Labels", all.Select(name, country, rql.Field("Tags[]").As("Labels")))
	checkQuery(2, "from Teas select distinct Origin.Country", all.Select(country).Distinct())
	checkQuery(1, "from Teas group by Origin.Country where count() > 2 order by count() desc select key() as Country, count() as Teas, sum(Price) as Total",
		all.GroupBy("Origin.Country").Where(rql.Count().Greater(2)).OrderBy(rql.Count().Descending()).
			Select(rql.Key().As("Country"), rql.Count().As("Teas"), rql.Sum("Price").As("Total")))
}

// A built query can be run, streamed and counted. Running or streaming an invalid Builder returns a
// *UsageError.
func TestBuilder_WorksWithQueryStreamAndCount(t *testing.T) {
	s, ctx := newTeaStore(t).Session(), t.Context()
	q := rql.From("Teas").Where(rql.ID().In("teas/1", "teas/2"))
	_, err := client.All(rql.Query[object](ctx, s, q.Include("Maker")))
	must(t, err)
	if load[company](t, s, "makers/1"); s.Requests() != 1 {
		t.Errorf("Requests() = %d, want 1 because the maker was included", s.Requests())
	}
	streamed, err := client.All(rql.Stream[object](ctx, s, q))
	must(t, err)
	text, options, err := q.Arguments()
	must(t, err)
	n, err := client.Count(ctx, s, text, options...)
	must(t, err)
	if len(streamed) != 2 || n != 2 {
		t.Errorf("streamed %d and counted %d, want 2", len(streamed), n)
	}
	for _, bad := range []rql.Builder{{}, rql.From(""), q.Where(rql.Condition{}), q.Where(rql.Field("\xff").Exists()), q.Distinct()} {
		_, err := client.All(rql.Query[object](ctx, s, bad))
		wantAs[*client.UsageError](t, err)
		_, err = client.All(rql.Stream[object](ctx, s, bad))
		wantAs[*client.UsageError](t, err)
	}
}

func TestBuilder_EscapesNamesAndValues(t *testing.T) {
	store := rookerytest.New(t)
	s := store.Session()
	const collection = "Ann's teas"
	names := []string{"select", "true", "count()", "Unit Price", "it's", `back\`, `"q"`, "a' or 'b", "$p0", "// x", "two\nlines", "größe", "7"}
	doc, conditions, columns := object{}, []rql.Condition{}, []rql.Column{}
	for _, name := range names {
		doc[name] = name
		conditions, columns = append(conditions, rql.Field(name).Equal(name)), append(columns, rql.Field(name).As(name))
	}
	must(t, s.Store(t.Context(), &doc, "odd", client.InCollection(collection)))
	must(t, s.Store(t.Context(), &object{"b": 1}, "other", client.InCollection(collection)))
	must(t, s.SaveChanges(t.Context()))
	got, err := client.All(rql.Query[object](t.Context(), s, rql.From(collection).Where(conditions...).Select(columns...), nonStale))
	must(t, err)
	if len(got) != 1 || slices.ContainsFunc(names, func(name string) bool { return (*got[0])[name] != name }) {
		t.Errorf("got %d results: %v, want one in which each property holds its own name", len(got), got)
	}
}

// Field splits its path at dots, whereas Property takes each name literally. Both reject the name
// "id()", which the server would take for the document ID. Property also needs at least one name.
func TestBuilder_FindsNamesWithDots(t *testing.T) {
	s := rookerytest.New(t).Session()
	for i, id := range []string{"a", "b"} {
		must(t, s.Store(t.Context(), &object{"No.": i, "v": object{"1.2": id}, "d": object{"x": 1}}, id, client.InCollection("Parts")))
	}
	must(t, s.SaveChanges(t.Context()))
	q := rql.From("Parts").Where(rql.Property("No.").Equal(1), rql.Field("d.x").Equal(1)).Select(rql.Property("v", "1.2").As("V"))
	got, err := client.All(rql.Query[object](t.Context(), s, q, nonStale))
	must(t, err)
	if len(got) != 1 || (*got[0])["V"] != "b" {
		t.Errorf("%s: got %v, want one result with V = b", q, got)
	}
	for _, bad := range []rql.Expression{rql.Field("id()"), rql.Property("id()"), rql.Property()} {
		_, _, err := q.Where(bad.Equal(1)).Build()
		wantAs[*client.UsageError](t, err)
	}
}
