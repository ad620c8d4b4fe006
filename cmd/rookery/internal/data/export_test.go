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
		_, notes, err := program.Run(t, "", "export", url, flag, "--only", "Herons", "--columns", "@id,Name,Wieght", "-")
		if want := "column \"Wieght\" is empty: no exported document has this field\n"; err != nil || notes != want {
			t.Errorf("export %s: stderr %q, error %v; want stderr %q", flag, notes, err, want)
		}
	}
}

func TestExport_SpreadsheetRoundTrips(t *testing.T) {
	t.Parallel()
	url, file := clitest.StartSample(t), filepath.Join(t.TempDir(), "cells.csv")
	f := func(in string, args ...string) string {
		t.Helper()
		out, notes, err := program.Run(t, in, args...)
		if err != nil {
			t.Fatalf("rookery %q failed: %v", args, err)
		}
		return out + notes
	}
	const fields = `"Formula":"=1+1","Zip":"01234","Price":-1.5`
	f(`{`+fields+`}`, "document", "put", url, "cells/1", "-", "--collection", "Cells")
	f("", "export", url, "--only", "Cells", "--spreadsheet", "--decimal", ",", file)
	f("", "document", "delete", url, "cells/1")
	if got := f("", "import", url, file); !strings.Contains(got, `column "Formula": an apostrophe`) {
		t.Errorf("the import does not mention the apostrophe: %s", got)
	}
	if got := f("", "query", url, "from Cells", "-o", "ndjson"); !strings.Contains(got, fields) {
		t.Errorf("query after the import printed %s, want it to contain %s", got, fields)
	}
}
