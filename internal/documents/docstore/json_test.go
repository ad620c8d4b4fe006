package docstore_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// serverMetadata is the metadata that the fixture's store appends after the client's for its first
// document. It includes the brace that closes the metadata object.
const serverMetadata = `"@change-vector":"A:1-` + databaseID + `","@id":"x","@last-modified":"2030-01-02T03:04:05.1234567Z"}`

func TestAppendJSON_AddsServerMetadata(t *testing.T) {
	checkRoundTrip := func(input, want string) {
		t.Helper()
		f := newFixture(t)
		defer f.checkAndClose()
		f.mustPut("x", input)
		if got := f.documentJSON("x"); got != want {
			t.Errorf("%s came back as\n%s, want\n%s", input, got, want)
		}
		if _, err := jsondoc.Parse([]byte(f.documentJSON("x"))); err != nil {
			t.Error(err)
		}
	}
	// no metadata, with and without other properties
	checkRoundTrip(`{}`, `{"@metadata":{`+serverMetadata+`}`)
	checkRoundTrip(`{"a":1.0}`, `{"a":1.0,"@metadata":{`+serverMetadata+`}`)
	// empty metadata, at either end
	checkRoundTrip(`{"@metadata":{},"a":1}`, `{"@metadata":{`+serverMetadata+`,"a":1}`)
	checkRoundTrip(`{"a":1,"@metadata":{}}`, `{"a":1,"@metadata":{`+serverMetadata+`}`)
	// the client's properties keep their order, and precede the server's
	checkRoundTrip(`{"@metadata":{"@collection":"Users","@expires":"2040-01-01T00:00:00.0000000Z","Raven-Go-Type":null},"a":"\u0000"}`,
		`{"@metadata":{"@collection":"Users","@expires":"2040-01-01T00:00:00.0000000Z","Raven-Go-Type":null,`+serverMetadata+`,"a":"\u0000"}`)
	checkRoundTrip(`{"@metadata":{"@collection":"@empty"}}`, `{"@metadata":{`+serverMetadata+`}`)
	checkRoundTrip(`{"@metadata":{"x":{"@id":"stays"}},"@id":"stays too"}`,
		`{"@metadata":{"x":{"@id":"stays"},`+serverMetadata+`,"@id":"stays too"}`)
	// server-owned properties are removed, wherever they are in the metadata
	checkRoundTrip(`{"a":1,"@metadata":{"@id":"y","@collection":"Users","@change-vector":"B:1-x","@flags":"HasRevisions","k":[1,2],"@last-modified":5,`+
		`"@attachments":[{"name":"n"}],"@counters":["c"],"@timeseries":["t"],"@index-score":1.5,"@spatial":{},"@projection":true,"@conflict":true,`+
		`"@counters-snapshot":{},"@timeseries-snapshot":{}},"b":2}`,
		`{"a":1,"@metadata":{"@collection":"Users","k":[1,2],`+serverMetadata+`,"b":2}`)
	checkRoundTrip(`{"@metadata":{"\u0040id":"y"}}`, `{"@metadata":{`+serverMetadata+`}`)
	// null and the empty string mean no collection
	checkRoundTrip(`{"@metadata":{"@collection":null,"k":1}}`, `{"@metadata":{"k":1,`+serverMetadata+`}`)
	checkRoundTrip(`{"@metadata":{"@collection":""}}`, `{"@metadata":{`+serverMetadata+`}`)
}

// AppendJSON and its metadata-only variants escape the ID, write the flags as one string, and keep
// what dst already holds.
func TestAppendJSON_QuotesIDsAndFlags(t *testing.T) {
	d := docstore.Document{
		ID: "a\"b<é", ChangeVector: "A:1-x", Flags: docstore.HasRevisions | docstore.HasCounters, Collection: "Users",
		LastModified: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC), Data: mustParse(t, `{"@metadata":{"@collection":"Users","k":1},"x":2}`),
	}
	const meta = `{"@collection":"Users","k":1,"@change-vector":"A:1-x","@flags":"HasRevisions, HasCounters","@id":"a\"b<é",` +
		`"@last-modified":"2030-01-02T03:04:05.0000000Z"}`
	if got, want := string(d.AppendJSON([]byte("before "))), `before {"@metadata":`+meta+`,"x":2}`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got, want := string(d.AppendMetadataOnly([]byte("before "))), `before {"@metadata":`+meta+`}`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	d.Data, d.Collection, d.Flags = mustParse(t, `{"x":2}`), docstore.EmptyCollection, 0
	const server = `"@change-vector":"A:1-x","@id":"a\"b<é","@last-modified":"2030-01-02T03:04:05.0000000Z"`
	if got, want := string(d.AppendMetadataOnly(nil)), `{"@metadata":{`+server+`}}`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	// AppendMetadataWithCollection is for scripts and indexes. They compare collection names, so a
	// document without a collection gets the name "@empty".
	if got, want := string(d.AppendMetadataWithCollection(nil)), `{"@metadata":{`+server+`,"@collection":"@empty"}}`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// Client-owned metadata comes back in its original order. A put of the JSON that was just read
// leaves that JSON the same, except for the change vector.
func TestAppendJSON_RoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture(t)
		defer f.checkAndClose()
		var input, kept []string
		keys := rapid.SampledFrom([]string{"@id", "@flags", "@collection", "@archive-at", "k", "", "a\\\"b", "@", "é", "@change-vector"})
		for _, key := range rapid.SliceOfNDistinct(keys, 0, 6, rapid.ID[string]).Draw(t, "keys") {
			value := rapid.SampledFrom([]string{`1`, `"x"`, `{"@id":[]}`, `[{},null]`, `"\""`}).Draw(t, "value")
			if key == "@collection" {
				value = `"Things"`
			}
			pair := `"` + key + `":` + value
			input = append(input, pair)
			if key != "@id" && key != "@flags" && key != "@change-vector" {
				kept = append(kept, pair)
			}
		}
		before := rapid.SampledFrom([]string{"", `"a":1,`, `"a":{"@metadata":{}},`}).Draw(t, "before")
		after := rapid.SampledFrom([]string{"", `,"b":1`}).Draw(t, "after")
		f.mustPut("x", `{`+before+`"@metadata":{`+strings.Join(input, ",")+`}`+after+`}`)
		want := `{` + before + `"@metadata":{` + strings.Join(append(kept, serverMetadata), ",") + after + `}`
		got := f.documentJSON("x")
		if got != want {
			t.Fatalf("%v came back as\n%s, want\n%s", input, got, want)
		}
		f.mustPut("x", got)
		if again := strings.Replace(f.documentJSON("x"), localVector("2"), localVector("1"), 1); again != want {
			t.Fatalf("put back as read, it became\n%s, want\n%s", again, want)
		}
	})
}

func TestAppendJSON_AllocatesNothing(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("x", `{"name":"Ann","@metadata":{"@collection":"Users"}}`)
	f.MustView(t, func(tx storage.Tx) {
		d, _, err := f.store.Get(tx, "x")
		if err != nil {
			t.Fatal(err)
		}
		dst := make([]byte, 0, 1000)
		if n := testing.AllocsPerRun(100, func() { dst = d.AppendMetadataOnly(d.AppendJSON(dst[:0])) }); n != 0 {
			t.Errorf("got %v allocations, want none", n)
		}
	})
}
