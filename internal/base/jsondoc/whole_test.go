package jsondoc_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

func TestWhole(t *testing.T) {
	for _, text := range []string{`{"a":{"b":1},"c":[2]}`, `7`, `{}`, `[[]]`} {
		d, err := jsondoc.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := d.Root().Whole(); !ok || string(got) != string(d) {
			t.Errorf("%s: Whole failed for the root", text)
		}
		for part := range d.Root().Items() {
			if _, ok := part.Whole(); ok {
				t.Errorf("%s: Whole succeeded for the nested value %s", text, part.Raw())
			}
		}
	}
	if _, ok := (jsondoc.Value{}).Whole(); !ok {
		t.Error("Whole failed for the zero Value")
	}
}
