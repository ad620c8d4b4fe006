package data

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// The first three arguments of check are texts that the standard output, the standard error and the
// command's error must contain; an empty wantErr means that the command must succeed. The standard
// input and the command line follow.
func TestSchema_FieldListAndQueryHints(t *testing.T) {
	t.Parallel()
	db := clitest.StartSample(t)
	check := func(wantOut, wantStderr, wantErr, stdin string, args ...string) {
		t.Helper()
		out, stderr, err := program.Run(t, stdin, args...)
		if !strings.Contains(out, wantOut) || !strings.Contains(stderr, wantStderr) || (err == nil) != (wantErr == "") ||
			err != nil && !strings.Contains(err.Error(), wantErr) {
			t.Errorf("rookery %q: stdout %q, stderr %q, error %v; want them to contain %q, %q and %q", args, out, stderr, err, wantOut, wantStderr, wantErr)
		}
		if strings.Contains(out, "hint") {
			t.Errorf("rookery %q printed a hint to stdout, want hints only on stderr: %s", args, out)
		}
	}
	check(`Weight  number 67%, null 33%  100%     1.5, 2`, "", "", "", "schema", db)
	check(`{"Path":"Seen[]","Count":1,"Types":{"string":1},"Samples":["Bern"]}`, "", "", "", "schema", db, "herons", "--json")
	check("Herons: 3 documents, 2 sampled", "", "", "", "schema", db, "--sample=2")
	check("", "", `did you mean "Herons"?`, "", "schema", db, "Heron")
	check("", "", "--sample must be", "", "schema", db, "--sample=0")
	check("Herons: 3 documents\n", "", "", ".schema Herons\n", "shell", db)
	const hint = `hint: No document in Herons has the field "Weihgt". Did you mean "Weight"?`
	// The default output format uses the route for streaming queries, and "-o table" uses the
	// ordinary query route. Both must show the hint.
	check("Cedar", hint, "", "", "query", db, "from Herons order by Weihgt")
	check("Cedar", hint, "", "", "query", db, "from Herons order by Weihgt", "-o", "table")
	check("", `hint: The collection "Heron" has no documents. Did you mean "Herons"?`, "", "from Heron;\n", "shell", db)
}
