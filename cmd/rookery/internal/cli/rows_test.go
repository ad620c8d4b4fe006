package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPrintRows_DoesNotEscapeHTML(t *testing.T) {
	var out strings.Builder
	if err := PrintRows(&out, "json", []json.RawMessage{[]byte(`{"Range":"Price < 10"}`), []byte(`{"Range":"a & b"}`)}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(out.String(), "[\n  {\n    \"Range\": \"Price < 10\"\n  },\n  {\n    \"Range\": \"a & b\"\n  }\n]\n"); diff != "" {
		t.Errorf("PrintRows() output (-got +want):\n%s", diff)
	}
}

func TestPrintRows_TruncatesCellsButNotIDs(t *testing.T) {
	long := strings.Repeat("x", cellRunesMax+1)
	row := `{"Name":"` + long + `","@metadata":{"@id":"` + long + `"}}`
	var out strings.Builder
	if err := PrintRows(&out, "table", []json.RawMessage{[]byte(row)}); err != nil {
		t.Fatal(err)
	}
	if want := "\n" + long + "  " + long[:cellRunesMax-1] + "…\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("PrintRows() wrote %q, want it to end with %q", out.String(), want)
	}
}

func TestEscapeControls_EscapesControlsThatJSONAllows(t *testing.T) {
	text := []byte("{\"a\":\"ä\u009b2J\u007f\u202e\\n\"}\n")
	if got, want := EscapeControls(text), `{"a":"ä\u009b2J\u007f\u202e\n"}`+"\n"; !bytes.Equal(got, []byte(want)) {
		t.Errorf("EscapeControls() = %q, want %q", got, want)
	}
}
