package errcode_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

var update = flag.Bool("update", false, "rewrite the table in docs/reference/errors.md")

// The table of error codes must be the last thing in docs/reference/errors.md, because the test
// compares, or with -update replaces, everything after the table's header.
func TestDocs_ListAllErrorCodes(t *testing.T) {
	const page, tableHeader = "../../../docs/reference/errors.md", "| code | cause | fix |\n|---|---|---|\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, got, _ := strings.Cut(string(text), tableHeader)
	var want strings.Builder
	for _, d := range errcode.All() {
		if strings.Contains(want.String(), "`"+d.Code+"`") {
			t.Errorf("the code %s is used twice", d.Code)
		}
		fmt.Fprintf(&want, "| `%s` | %s | %s%s. |\n", d.Code, d.Cause, strings.ToUpper(d.Fix[:1]), d.Fix[1:])
	}
	if *update {
		if err := os.WriteFile(page, []byte(before+tableHeader+want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != want.String() {
		t.Error("docs/reference/errors.md is out of date: run make golden")
	}
}
