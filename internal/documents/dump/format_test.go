package dump_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// docExample returns the code block that follows the HTML comment <!-- name --> in
// docs/internals/format/dump.md.
func docExample(t *testing.T, name string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/internals/format/dump.md")
	check(t, err)
	_, block, ok := strings.Cut(string(page), "<!-- "+name+" -->\n```")
	if !ok {
		t.Fatalf("docs/internals/format/dump.md has no %s", name)
	}
	_, block, _ = strings.Cut(block, "\n")
	block, _, _ = strings.Cut(block, "```")
	return block
}

// The example dump in the documentation equals the writer's output.
func TestFormat_DumpMatchesDocumentation(t *testing.T) {
	var file bytes.Buffer
	w := dump.NewWriter(&file, dump.WriteOptions{Compression: dump.Plain})
	check(t, w.AddText(dump.Documents, []byte(`{"Name":"Ada","@metadata":{"@id":"users/1","@collection":"Users"}}`)))
	check(t, w.AddText(dump.Documents, []byte(`{"n":[],"@metadata":{"@id":"Things/2"}}`)))
	check(t, w.AddAttachment("EcmnQ+PqZsQGrqEmxyv8hDqcPqDRH9Oq3J5TZ8tTqX0=", 5, strings.NewReader("hello")))
	check(t, w.AddText(dump.DatabaseRecord, []byte(`{"DatabaseName":"shop"}`)))
	check(t, w.Close())
	if diff := cmp.Diff(file.String(), docExample(t, "example")); diff != "" {
		t.Errorf("(-code +page)\n%s", diff)
	}
}

func TestFormat_CSVMatchesDocumentation(t *testing.T) {
	got, err := read(t, docExample(t, "csv"), dump.ReadOptions{})
	check(t, err)
	want, err := read(t, docExample(t, "documents"), dump.ReadOptions{})
	check(t, err)
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-code +page)\n%s", diff)
	}
}

// The table of members in the documentation has exactly one row for each item kind that
// a dump can hold. These are the kinds before dump.Counters.
func TestFormat_DocumentationListsAllMembers(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/format/dump.md")
	check(t, err)
	members := 0
	for k := range dump.Counters {
		if row := fmt.Sprintf("\n| `%s` | `%s` | ", k.Member(), k); !strings.Contains(string(page), row) {
			t.Errorf("the page has no row %s", row)
		}
		members++
	}
	_, table, _ := strings.Cut(string(page), "| member |")
	table, _, _ = strings.Cut(table, "\n\n")
	if rows := strings.Count(table, "\n") - 1; rows != members {
		t.Errorf("the page has %d members, want %d", rows, members)
	}
}

// A dump can be read even if its line breaks differ from the writer's: here, Docs follows
// BuildVersion on the same line. The reader treats such a file as a RavenDB dump, whose
// documents need no conversion.
func TestFormat_ReadsOtherLayouts(t *testing.T) {
	const file = `{"BuildVersion":54117,"Docs":[
{"Name":"Ada","@metadata":{"@collection":"Users","@change-vector":"A:1-2ZYfAzcv8Ee+U/12oFmTJQ","@id":"users/1","@last-modified":"2001-09-09T01:46:40.0000000Z"}},
{"n":[],"@metadata":{"@collection":"@empty","@change-vector":"A:1-2ZYfAzcv8Ee+U/12oFmTJQ","@id":"Things/2","@last-modified":"2001-09-09T01:46:40.0000000Z"}}
]}
`
	got, err := read(t, file, dump.ReadOptions{})
	if err != nil || len(got) != 2 || got[1].Kind != dump.Documents {
		t.Errorf("got %v and %v, want two documents", got, err)
	}
}
