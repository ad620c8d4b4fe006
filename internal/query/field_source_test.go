package query_test

import (
	"context"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// storedFields is a fake for the stored fields of an index entry.
type storedFields struct{ doc jsondoc.Doc }

func (s storedFields) Stored(_ uint64, name string) (jsondoc.Value, bool, error) {
	v, ok := s.doc.Root().Field(name)
	return v, ok, nil
}

// The fake index entry stores Freight as 1, whereas the document has 11.5, so the result shows
// where the field was read. Computed exists only in the index, and Company only in the document.
// The arguments of wantRow are the name of the FieldSource, the select list, and the expected row,
// which is empty if the query must fail.
func TestSelect_HonorsFieldSource(t *testing.T) {
	d := newShopDatabase(t)
	stored, err := jsondoc.Parse([]byte(`{"Freight":1,"Computed":2}`))
	if err != nil {
		t.Fatal(err)
	}
	wantRow := func(source, fields, want string) {
		t.Helper()
		p, err := planQuery(t, "from Orders where id() = 'orders/2' select "+fields, "")
		if err != nil {
			t.Fatal(err)
		}
		page := unlimitedPage
		if err := page.FieldSource.UnmarshalText([]byte(source)); err != nil {
			t.Fatal(err)
		}
		err = d.env.View(func(tx *storage.ReadTx) error {
			r, err := p.Run(context.Background(), tx, d.queryDatabase(), page)
			if err != nil {
				return err
			}
			for row, err := range r.Rows() {
				if err != nil {
					return err
				}
				row.FoundByIndex, row.Index = true, storedFields{stored}
				text, err := r.AppendRow(nil, &row)
				if err != nil {
					return err
				}
				if got := withoutMetadata(t, string(text)); got != want {
					t.Errorf("%s, %s: got %s, want %s", source, fields, got, want)
				}
			}
			return nil
		})
		if want == "" && fault.Of(err) != fault.Invalid || want != "" && err != nil {
			t.Errorf("%s, %s: got error %v, want fault.Invalid for a missing field and no error otherwise", source, fields, err)
		}
	}
	wantRow("", "Freight, Computed, Company", `{"Freight":1,"Computed":2,"Company":"companies/2"}`)
	wantRow("FromIndex", "Freight, Company", `{"Freight":1}`)
	wantRow("fromIndexOrThrow", "Freight", `{"Freight":1}`)
	wantRow("FromIndexOrThrow", "Freight, Company", "")
	wantRow("FromDocument", "Freight, Computed", `{"Freight":11.5,"Computed":null}`)
	wantRow("FromDocumentOrThrow", "Freight", `{"Freight":11.5}`)
	wantRow("FromDocumentOrThrow", "Freight, Computed", "")
	if new(query.FieldSource).UnmarshalText([]byte("FromNowhere")) == nil {
		t.Error("an unknown field source was accepted")
	}
}
