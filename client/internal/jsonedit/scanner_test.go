package jsonedit_test

import (
	"encoding/json"
	"testing"
	"unicode/utf8"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// For every valid JSON object, the scanner finds the same values as encoding/json. It does not
// panic on other input.
func FuzzScanner(f *testing.F) {
	for _, seed := range []string{
		`{}`, `{"a":1,"b":"x","c":null}`, ` { "a" : [1, {"b":"]}"}] , "c" : {"d":[]} } `, `{"a\"":"\\","b":"\\\"","c":"\u00e4\n"}`, `{"":""}`,
		`{"a":`, `{"a":"\`, `{"a":[}`, `{"a"}`, `{,}`, `[]`, ``, `{"`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var rawValues, decodedStrings []string
		s := jsonedit.NewScanner(text)
		s.Enter()
		for _, ok := s.Next(); ok; _, ok = s.Next() {
			scannerCopy := s
			rawValues, decodedStrings = append(rawValues, string(s.Value())), append(decodedStrings, scannerCopy.Text())
		}
		want, err := jsonedit.ParseObject(text)
		if err != nil || !json.Valid(text) || !utf8.Valid(text) {
			return
		}
		if s.Err() != nil || len(rawValues) != len(want) {
			t.Fatalf("scanned values = %q, error = %v, want %d members", rawValues, s.Err(), len(want))
		}
		for i, m := range want {
			var wantText string
			_ = json.Unmarshal(m.Value, &wantText) // stays empty if the value is not a string
			if rawValues[i] != string(m.Value) || decodedStrings[i] != wantText {
				t.Errorf("member %d: Value() = %s, Text() = %q, want %s and its decoded string, if it is one", i, rawValues[i], decodedStrings[i], m.Value)
			}
		}
	})
}
