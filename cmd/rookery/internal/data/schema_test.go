package data

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestSchema_ShowsFieldsAndQueriesShowHints(t *testing.T) {
	t.Parallel()
	db := clitest.StartSample(t)
	f := func(wantOut, wantNotes, wantErr, in string, args ...string) {
		t.Helper()
		out, notes, err := program.Run(t, in, args...)
		if !strings.Contains(out, wantOut) || !strings.Contains(notes, wantNotes) || (err == nil) != (wantErr == "") ||
			err != nil && !strings.Contains(err.Error(), wantErr) {
			t.Errorf("rookery %q: unexpected result: error %v\nstdout: %s\nstderr: %s", args, err, out, notes)
		}
		if strings.Contains(out, "hint") {
			t.Errorf("rookery %q printed a hint to stdout, want hints only on stderr: %s", args, out)
		}
	}
	f(`Weight  number 67%, null 33%  100%     1.5, 2`, "", "", "", "schema", db)
	f(`{"Path":"Seen[]","Count":1,"Types":{"string":1},"Samples":["Bern"]}`, "", "", "", "schema", db, "herons", "--json")
	f("Herons: 3 documents, 2 sampled", "", "", "", "schema", db, "--sample=2")
	f("", "", `did you mean "Herons"?`, "", "schema", db, "Heron")
	f("", "", "--sample can be", "", "schema", db, "--sample=0")
	f("Herons: 3 documents\n", "", "", ".schema Herons\n", "shell", db)
	const hint = `hint: No document in Herons has the field "Weihgt". Did you mean "Weight"?`
	// The default format uses a streaming query.
	f("Cedar", hint, "", "", "query", db, "from Herons order by Weihgt")
	f("Cedar", hint, "", "", "query", db, "from Herons order by Weihgt", "-o", "table")
	f("", `hint: The collection "Heron" has no documents. Did you mean "Herons"?`, "", "from Heron;\n", "shell", db)
}
