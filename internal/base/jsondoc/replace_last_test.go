package jsondoc_test

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// TestReplaceLast_MatchesParse builds an object that has some random fields followed by the field
// "last", and replaces the value of "last". The old and the new value are each one of three fixed
// objects, or random if "" is drawn. ReplaceLast may decline, but if it succeeds, the result must
// be what Parse produces for the new text.
func TestReplaceLast_MatchesParse(t *testing.T) {
	successCount := 0
	rapid.Check(t, func(t *rapid.T) {
		prefix := "{"
		for i := range rapid.SampledFrom([]int{0, 1, 2, 3, 40}).Draw(t, "fields") {
			if i < 3 {
				prefix += fmt.Sprintf(`"%d":%s,`, i, drawText(t))
			} else {
				prefix += fmt.Sprintf(`"%d":[%d],`, i, i)
			}
		}
		drawValue := func() string {
			if fixedValue := rapid.SampledFrom([]string{"", `{"a":1}`, `{"a":"b","c":[],"d":null}`, `{"a":[{"b":1}],"c":2}`}).Draw(t, "value"); fixedValue != "" {
				return fixedValue
			}
			return string(drawText(t))
		}
		old, replacement := drawValue(), drawValue()
		d, err := jsondoc.Parse([]byte(prefix + `"last":` + old + "}"))
		want, err2 := jsondoc.Parse([]byte(prefix + `"last":` + replacement + "}"))
		replacementDoc, err3 := jsondoc.Parse([]byte(replacement))
		if err != nil || err2 != nil || err3 != nil {
			return // a random text may have a duplicate name
		}
		if got, ok := jsondoc.ReplaceLast(d, replacementDoc); ok {
			if successCount++; !bytes.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
	})
	if successCount == 0 {
		t.Error("ReplaceLast never succeeded")
	}
}
