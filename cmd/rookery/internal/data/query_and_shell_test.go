package data

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// The order of the steps matters: the first query creates the auto-index that --explain names
// later.
func TestQuery_PrintsResultsInEachFormat(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	wantOutput := func(want string, args ...string) {
		t.Helper()
		out, _, err := program.Run(t, "", append([]string{"query", url}, args...)...)
		if err != nil {
			t.Errorf("query %q failed: %v", args, err)
		}
		if diff := cmp.Diff(out, want); diff != "" {
			t.Errorf("%q (-got +want):\n%s", args, diff)
		}
	}
	weightQuery := "from Herons where Weight > $least order by Name"
	wantOutput("id(),Name,Weight,Seen\nherons/1,Ash,1.5,\"[\"\"Bern\"\"]\"\nherons/2,\"Birch, the younger\",2,\n", weightQuery, "-p", "least=1", "-o", "csv")
	wantOutput("id()      Name                Weight  Seen\nherons/1  Ash                 1.5     [\"Bern\"]\nherons/2  Birch, the younger  2       \n",
		weightQuery, "-p", "least=1", "-o", "table")
	wantOutput("", weightQuery, "-p", "least=5", "-o", "table")
	wantOutput("", weightQuery, "-p", "least=5", "-o", "csv")
	// An apostrophe keeps a header that begins with @ from being run as a formula.
	wantOutput("\ufeff'@id,'@collection,Name\r\nherons/3,Herons,Cedar\r\n", "from Herons where Name = 'Cedar' select Name", "-o", "spreadsheet")
	wantOutput("[]\n", weightQuery, "-p", "least=5", "-o", "json")
	// A parameter value that is not valid JSON, such as Cedar, is sent as a string.
	wantOutput("id(),Name\nherons/3,Cedar\n", "from Herons where Name = $name select Name", "-p", "$name=Cedar", "-o", "csv")
	wantOutput("collection/Herons: the query needs no index: it reads the documents themselves\n", "from Herons", "--explain")
	wantOutput("Auto/Herons/ByNameAndWeight: it does not index Seen\n", "from Herons where Seen = 'Bern'", "--explain")
	out, stderr, err := program.Run(t, weightQuery, "query", url, "-", "-p", "least=1")
	if err != nil || strings.Count(out, "\n") != 2 || !strings.HasPrefix(out, `{"Name":"Ash","Weight":1.5,`) || stderr != "" {
		t.Errorf("from standard input: stdout %q, stderr %q, error %v; want two lines of JSON", out, stderr, err)
	}
}

func TestQuery_ReportsInvalidInputAndConnectionErrors(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	wantError := func(want string, args ...string) {
		t.Helper()
		out, _, err := program.Run(t, "", append([]string{"query"}, args...)...)
		if err == nil || !strings.Contains(err.Error(), want) || out != "" {
			t.Errorf("%q: got %q and %v, want an error with %q", args, out, err, want)
		}
	}
	wantError("line 1, column 22", url, "from Herons where x >")
	wantError("parameter $x", url, "from Herons where Name = $x")
	wantError(`"xml" is not an output format`, url, "from Herons", "-o", "xml")
	wantError(`"x" is not a parameter`, url, "from Herons", "-p", "x")
	wantError("the query is empty", url, " ")
	wantError("has no database name", strings.TrimSuffix(url, "shop"), "from Herons")
	wantError("cannot connect to http://127.0.0.1:1: ", "http://127.0.0.1:1/shop", "from Herons")
	wantError("missing", strings.TrimSuffix(url, "shop")+"missing", "from Herons")
}

// The line after .quit is not a valid query, so the test fails if the shell runs it.
func TestShell_RunsPipedInput(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	out, _, err := program.Run(t, `
.output csv
.param name=Ash
from Herons
  where Name = $name
  select Weight;
.collections
.quit
from Nobody reads this;
`, "shell", url)
	if want := "id(),Weight\nherons/1,1.5\nHerons\n"; err != nil || out != want {
		t.Errorf("shell output = %q, %v, want %q", out, err, want)
	}
	if _, _, err := program.Run(t, "from Herons;\n.dance\nfrom Herons;", "shell", url); err == nil || !strings.Contains(err.Error(), "unknown command .dance") {
		t.Errorf("shell with an unknown dot command = %v, want an error that names the command", err)
	}
}

func TestIsReadyToRun_WaitsForOpenBracketsAndQuotes(t *testing.T) {
	check := func(text string, want bool) {
		t.Helper()
		if got := isReadyToRun(text); got != want {
			t.Errorf("isReadyToRun(%q) = %t, want %t", text, got, want)
		}
	}
	check("", true)
	check("from Orders", true)
	check("from Orders where (a = 1", false)
	check("from Orders where (a = 1\n)", true)
	check("from Orders where a = 'x", false)
	check(`from Orders where a = '(\'{'`, true)
	check(`from "a`, false)
	check("from Orders \\", false)
	check("from Orders // (", true)
	check("from Orders // (\nselect {", false)
	check("from Orders)", true) // This is invalid, but more input would not fix it.
}

// The completer starts with its names and fields already cached, so it needs no server. The keys of
// fieldCache are from clauses in lower case.
func TestComplete_SuggestsNamesFieldsAndKeywords(t *testing.T) {
	c := completer{collections: []string{"Orders", "Others"}, indexes: []string{"Orders/ByCity"}, fieldCache: map[string][]string{
		"from 'orders'": {"Freight", "ShipTo", "ShipTo.City"}, "from index 'orders/bycity'": {"City"},
	}}
	wantCandidates := func(text string, want ...string) {
		t.Helper()
		word, got := c.complete(t.Context(), text)
		if diff := cmp.Diff(got, want); diff != "" || !strings.HasSuffix(text, word) {
			t.Errorf("complete(%q) replaces %q, want a suffix of the input; candidates (-got +want):\n%s", text, word, diff)
		}
	}
	wantCandidates("fr", "from", "from index")
	wantCandidates("from O", "Orders", "Others")
	wantCandidates("from index ", "'Orders/ByCity'")
	wantCandidates("from index 'orders/By", "'Orders/ByCity'")
	wantCandidates(`from index "O`, `"Orders/ByCity"`)
	wantCandidates("from index 'Orders/ByCity' where (ci", "City")
	wantCandidates("from Orders where ship", "ShipTo", "ShipTo.City")
	wantCandidates("from Orders where ShipTo.c", "ShipTo.City")
	wantCandidates("from 'Orders' order by fr", "Freight", "from", "from index")
	wantCandidates("from Orders where s", "ShipTo", "ShipTo.City", "select", "score()", "search(", "spatial.circle(",
		"spatial.distance(", "spatial.within(", "startsWith(", "suggest(", "sum(")
	wantCandidates("from Orders as o where o.fr", "o.Freight")
	wantCandidates(".schema ot", "Others")
}
