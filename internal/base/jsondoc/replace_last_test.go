package jsondoc_test

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

func TestReplaceLast_MatchesParse(t *testing.T) {
	replaced := 0
	rapid.Check(t, func(t *rapid.T) {
		before := "{"
		for i := range rapid.SampledFrom([]int{0, 1, 2, 3, 40}).Draw(t, "fields") {
			if i < 3 {
				before += fmt.Sprintf(`"%d":%s,`, i, drawText(t))
			} else {
				before += fmt.Sprintf(`"%d":[%d],`, i, i)
			}
		}
		value := func() string {
			if known := rapid.SampledFrom([]string{"", `{"a":1}`, `{"a":"b","c":[],"d":null}`, `{"a":[{"b":1}],"c":2}`}).Draw(t, "value"); known != "" {
				return known
			}
			return string(drawText(t))
		}
		old, replacement := value(), value()
		d, err := jsondoc.Parse([]byte(before + `"last":` + old + "}"))
		want, err2 := jsondoc.Parse([]byte(before + `"last":` + replacement + "}"))
		small, err3 := jsondoc.Parse([]byte(replacement))
		if err != nil || err2 != nil || err3 != nil {
			return // duplicate name
		}
		if got, ok := jsondoc.ReplaceLast(d, small); ok {
			if replaced++; !bytes.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
	})
	if replaced == 0 {
		t.Error("ReplaceLast never succeeded")
	}
}
