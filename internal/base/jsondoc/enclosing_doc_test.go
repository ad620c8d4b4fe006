package jsondoc_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

func TestEnclosingDoc_ReportsWhetherValueIsRoot(t *testing.T) {
	for _, text := range []string{`{"a":{"b":1},"c":[2]}`, `7`, `{}`, `[[]]`} {
		d, err := jsondoc.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := d.Root().EnclosingDoc(); !ok || string(got) != string(d) {
			t.Errorf("%s: EnclosingDoc() of the root did not return the document and true", text)
		}
		for part := range d.Root().Items() {
			if _, ok := part.EnclosingDoc(); ok {
				t.Errorf("%s: EnclosingDoc() of the nested value %s reported true, want false", text, part.Raw())
			}
		}
	}
	if _, ok := (jsondoc.Value{}).EnclosingDoc(); !ok {
		t.Error("EnclosingDoc() of the zero Value reported false, want true")
	}
}
