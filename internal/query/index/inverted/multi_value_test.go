package inverted_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// A path that leads to several values puts the additional ones in entry.Field.ExtraValues. A search
// finds each of the values.
func TestPut_IndexesEveryValueOfField(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	var values []jsondoc.Value
	for _, text := range []string{`"one"`, `"two"`, `"three"`} {
		doc, err := jsondoc.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		values = append(values, doc.Root())
	}
	var fields []entry.Field
	for _, name := range []string{"plain", "exact", "text"} {
		fields = append(fields, entry.Field{Name: name, Value: values[0], ExtraValues: values[1:]})
	}
	if err := idx.writer.Put("a", []entry.Entry{{Fields: fields}}); err != nil {
		t.Fatal(err)
	}
	idx.flush(t)
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		for _, field := range fields {
			for _, value := range values {
				got, err := r.Search(t.Context(), inverted.Request{Query: inverted.Equal{Field: field.Name, Value: value}})
				if err != nil || got.Total != 1 {
					t.Errorf("Search(%s = %s) = %v, %v; want 1 match", field.Name, value.Raw(), got, err)
				}
			}
		}
	})
}
