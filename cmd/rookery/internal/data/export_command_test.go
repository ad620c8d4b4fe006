package data

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestExport_WarnsOfUnknownColumn(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	for _, flag := range []string{"--format=csv", "--spreadsheet"} {
		_, stderr, err := program.Run(t, "", "export", url, flag, "--only", "Herons", "--columns", "@id,Name,Wieght", "-")
		if want := "column \"Wieght\" is empty: no exported document has this field\n"; err != nil || stderr != want {
			t.Errorf("export %s: stderr %q, error %v; want stderr %q", flag, stderr, err, want)
		}
	}
}

// Each field needs special treatment in a spreadsheet: a string that looks like a formula, a string
// with a leading zero, and a negative number with a decimal comma. The import must restore all
// three.
func TestExport_SpreadsheetRoundTrips(t *testing.T) {
	t.Parallel()
	url, file := clitest.StartSample(t), filepath.Join(t.TempDir(), "cells.csv")
	mustRun := func(stdin string, args ...string) string {
		t.Helper()
		out, stderr, err := program.Run(t, stdin, args...)
		if err != nil {
			t.Fatalf("rookery %q failed: %v", args, err)
		}
		return out + stderr
	}
	const fields = `"Formula":"=1+1","Zip":"01234","Price":-1.5`
	mustRun(`{`+fields+`}`, "document", "put", url, "cells/1", "-", "--collection", "Cells")
	mustRun("", "export", url, "--only", "Cells", "--spreadsheet", "--decimal", ",", file)
	mustRun("", "document", "delete", url, "cells/1")
	if got := mustRun("", "import", url, file); !strings.Contains(got, `column "Formula": an apostrophe`) {
		t.Errorf("import printed %s, want a note about the apostrophe that --spreadsheet put before the formula", got)
	}
	if got := mustRun("", "query", url, "from Cells", "-o", "ndjson"); !strings.Contains(got, fields) {
		t.Errorf("query after the import printed %s, want it to contain %s", got, fields)
	}
}
