package linq_test

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/linq"
)

// FuzzCompile checks that any text is either rejected with a position or runs on any document
// without panicking. A text that does not compile as a map is tried as a reduce. The seeds are the
// definitions in testdata, each with the JSON of the first input item of its case.
func FuzzCompile(f *testing.F) {
	names, _ := filepath.Glob("testdata/*.txt")
	for _, name := range names {
		for _, c := range entrytest.Read(f, name) {
			item := `{"A":1}`
			if len(c.Items) > 0 {
				item = c.Items[0][1]
			}
			f.Add(c.Definition, item)
		}
	}
	f.Fuzz(func(t *testing.T, text, item string) {
		doc, err := jsondoc.Parse([]byte(item))
		if err != nil || len(item) > 1000 {
			return
		}
		m, err := linq.Compile(text)
		if err != nil {
			wantPosition(t, text, err)
			runAsReduce(t, text, doc)
			return
		}
		rows, err := m.Map(t.Context(), entry.Item{ID: "x/1", Value: doc.Root()}, &entrytest.MapContext{})
		if err != nil {
			return
		}
		for _, row := range rows {
			entrytest.Print(row)
		}
	})
}

// runAsReduce compiles text as a reduce and, if that succeeds, runs it on doc. It may fail, but
// must not panic.
func runAsReduce(t *testing.T, text string, doc jsondoc.Doc) {
	t.Helper()
	reducer, err := linq.CompileReduce(text, nil)
	if err != nil {
		wantPosition(t, text, err)
		return
	}
	rows := []jsondoc.Value{doc.Root(), doc.Root()}
	if _, err := reducer.AppendKey(nil, doc.Root()); err != nil {
		return
	}
	if _, err := reducer.Reduce(t.Context(), nil, rows); err != nil {
		return
	}
}

// wantPosition checks that err is a *linq.CompileError with a message and a position inside text.
func wantPosition(t *testing.T, text string, err error) {
	t.Helper()
	var e *linq.CompileError
	if !errors.As(err, &e) {
		t.Fatalf("%v is not a *CompileError", err)
	}
	if e.Off < 0 || e.Off > len(text) || e.Line < 1 || e.Col < 1 || e.Msg == "" {
		t.Fatalf("got the error %+v, want a message and a position inside the text", e)
	}
	if e.Error() == "" {
		t.Fatal("the error message is empty")
	}
}
