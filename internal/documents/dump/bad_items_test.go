package dump_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// badLines are not objects. None starts with a comma or a closing bracket, which would make the
// line before it look nested in an earlier bad one.
var badLines = []string{
	`{"n":"cut`, `{"n":"a"b"}`, `{"n":"27\" screen\"}`, `{"n":2`, `{"n":2,`, `{"n":[1}`, `{"n":tru}`, `{`, `{"n":`, `{"n":[`, `42`, `null`, `"text"`, `[1,2]`, `oops`, `{"n":"a\`,
}

// Each bad line lies between good ones, and must cost no more than itself.
func TestNext_KeepsLinesAroundBadOnes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var lines, want []string
		bad := 0
		for i := range 8 {
			if line := badLines[random.IntN(len(badLines))]; random.IntN(2) == 0 && (i > 0 || line != `[1,2]` && line != `{"n":[1}`) {
				lines = append(lines, line)
				bad++
			}
			want = append(want, fmt.Sprintf(`{"n":%d,"s":"x"}`, i))
			lines = append(lines, want[i])
		}
		file := strings.Join(lines, []string{"\n", "\r\n"}[random.IntN(2)])
		for _, origin := range []dump.Origin{dump.AnyOrigin, dump.PostgreSQL} {
			wantBad := bad
			if origin == dump.PostgreSQL && slices.Contains([]string{"null", "oops"}, lines[0]) {
				wantBad-- // the name of psql's column
			}
			c := readAndCheckResume(t, file, dump.ReadOptions{Origin: origin, NoIDs: true, BadMax: 100})
			if diff := cmp.Diff(c.docs, want); diff != "" || c.err != nil || c.report.Bad != int64(wantBad) {
				t.Fatalf("%s\norigin %s: got %d bad items and %v, want %d (-got +want)\n%s", file, origin, c.report.Bad, c.err, wantBad, diff)
			}
		}
	}
}

func TestNext_KeepsIndentedObjectsAroundBadOnes(t *testing.T) {
	const nested = "{\n  \"a\": [\n    {\n      \"b\": %s\n    },\n    {}\n  ]\n}\n"
	file := fmt.Sprintf(strings.Repeat(nested, 4), `"x"y"`, "1", `"x"y"`, "2")
	c := wantDocs(t, file, dump.ReadOptions{BadMax: 2}, dump.PlainJSON, `{"a":[{"b":1},{}]}`, `{"a":[{"b":2},{}]}`)
	if c.report.Bad != 2 {
		t.Errorf("got %d bad items, want 2", c.report.Bad)
	}
	wantDocs(t, "{\n}\nnull\n[\n  {}\n]\n{\n}", dump.ReadOptions{BadMax: 2}, dump.PlainJSON, `{}`, `{}`)
	// The children of a bad row are not documents.
	wantDocs(t, "{}\n{\"a\":\"x\"y\",\"b\":[\n{\"c\":1},\n{\"c\":2}\n]}\n{}", dump.ReadOptions{Origin: dump.PostgreSQL, BadMax: 1}, dump.PostgreSQL, `{}`, `{}`)
	// A valid value may have a brace at the start of a line.
	wantDocs(t, "{\"a\":\n{\"b\":[\n{},\n{}]}}\n{}", dump.ReadOptions{Origin: dump.PostgreSQL}, dump.PostgreSQL, `{"a":{"b":[{},{}]}}`, `{}`)
	wantRejected(t, "{}\n{\"a\":\n{}", dump.ReadOptions{Origin: dump.PostgreSQL}, "line 2, column 6")
	wantRejected(t, "{}\n{\"a\":[", dump.ReadOptions{Origin: dump.PostgreSQL}, "the file is incomplete")
}

// The nested object ends near the end of the 64 KiB from which the format is detected.
func TestOpen_LooksPastNestedObjectAtLineStart(t *testing.T) {
	for size := 1<<16 - 24; size < 1<<16; size++ {
		nested := `{"b":"` + strings.Repeat("x", size) + `"}`
		wantDocs(t, "{\"a\":\n"+nested+"\n}", autoDetect, dump.PlainJSON, `{"a":`+nested+`}`)
	}
}

func TestNext_ReportsObjectsWithinBadItem(t *testing.T) {
	wantRejected(t, "[{\"a\":\"x\"y\"},\n{\"a\":1},\n{\"a\":\"x\"y\"}]", autoDetect, "the item includes all objects up to line 3, column 12")
	if c := readAndCheckResume(t, `[{"a":tru},{"a":1}]`, autoDetect); c.err == nil || strings.Contains(c.err.Error(), "includes") {
		t.Errorf("got %v, want an error about one object", c.err)
	}
}

func TestOpen_TellsTitledJSONFromCSV(t *testing.T) {
	const row = `{"a":1,"b":2}`
	wantRejected(t, "Export, 2024\n"+row, autoDetect, "line 1, column 1")
	wantRejected(t, "Export\n["+row+"]", autoDetect, "JSON preceded by other text")
	wantRejected(t, "Export\n{\n  \"a\": 1\n}", autoDetect, "JSON preceded by other text")
	wantRejected(t, "Export\n2024\n\n[\n  {\n    \"a\": 1\n  }\n]", autoDetect, "JSON preceded by other text")
	wantDocs(t, "c\n{\n}", autoDetect, dump.AnyOrigin, `{"c":"{"}`, `{"c":"}"}`)
	wantDocs(t, "doc\n"+`{"a":1}`, autoDetect, dump.AnyOrigin, `{"doc":{"a":1}}`)
	wantDocs(t, "doc\n"+row, dump.ReadOptions{Delimiter: '\t'}, dump.AnyOrigin, `{"doc":`+row+`}`)
	wantDocs(t, "doc\tn\n"+row+"\t3", autoDetect, dump.AnyOrigin, `{"doc":`+row+`,"n":3}`)
}
