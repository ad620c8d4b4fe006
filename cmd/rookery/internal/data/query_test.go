package data

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestQuery_PrintsResultsInEachFormat(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	f := func(want string, args ...string) {
		t.Helper()
		out, _, err := program.Run(t, "", append([]string{"query", url}, args...)...)
		if err != nil {
			t.Errorf("query %q failed: %v", args, err)
		}
		if diff := cmp.Diff(out, want); diff != "" {
			t.Errorf("%q (-got +want):\n%s", args, diff)
		}
	}
	heavy := "from Herons where Weight > $least order by Name"
	f("id(),Name,Weight,Seen\nherons/1,Ash,1.5,\"[\"\"Bern\"\"]\"\nherons/2,\"Birch, the younger\",2,\n", heavy, "-p", "least=1", "-o", "csv")
	f("id()      Name                Weight  Seen\nherons/1  Ash                 1.5     [\"Bern\"]\nherons/2  Birch, the younger  2       \n",
		heavy, "-p", "least=1", "-o", "table")
	f("", heavy, "-p", "least=5", "-o", "table")
	f("", heavy, "-p", "least=5", "-o", "csv")
	f("\ufeff'@id,'@collection,Name\r\nherons/3,Herons,Cedar\r\n", "from Herons where Name = 'Cedar' select Name", "-o", "spreadsheet")
	f("[]\n", heavy, "-p", "least=5", "-o", "json")
	// A value that is not JSON is a string.
	f("id(),Name\nherons/3,Cedar\n", "from Herons where Name = $name select Name", "-p", "$name=Cedar", "-o", "csv")
	f("collection/Herons: the query needs no index: it reads the documents themselves\n", "from Herons", "--explain")
	f("Auto/Herons/ByNameAndWeight: it does not index Seen\n", "from Herons where Seen = 'Bern'", "--explain")
	out, notes, err := program.Run(t, heavy, "query", url, "-", "-p", "least=1")
	if err != nil || strings.Count(out, "\n") != 2 || !strings.HasPrefix(out, `{"Name":"Ash","Weight":1.5,`) || notes != "" {
		t.Errorf("from standard input: stdout %q, stderr %q, error %v; want two lines of JSON", out, notes, err)
	}
}

func TestQuery_ReportsErrors(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	f := func(want string, args ...string) {
		t.Helper()
		out, _, err := program.Run(t, "", append([]string{"query"}, args...)...)
		if err == nil || !strings.Contains(err.Error(), want) || out != "" {
			t.Errorf("%q: got %q and %v, want an error with %q", args, out, err, want)
		}
	}
	f("line 1, column 22", url, "from Herons where x >")
	f("parameter $x", url, "from Herons where Name = $x")
	f(`"xml" is not an output format`, url, "from Herons", "-o", "xml")
	f(`"x" is not a parameter`, url, "from Herons", "-p", "x")
	f("the query is empty", url, " ")
	f("has no database name", strings.TrimSuffix(url, "shop"), "from Herons")
	f("cannot connect to http://127.0.0.1:1: ", "http://127.0.0.1:1/shop", "from Herons")
	f("missing", strings.TrimSuffix(url, "shop")+"missing", "from Herons")
}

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

func TestIsComplete(t *testing.T) {
	f := func(text string, want bool) {
		t.Helper()
		if got := isComplete(text); got != want {
			t.Errorf("isComplete(%q) = %t, want %t", text, got, want)
		}
	}
	f("", true)
	f("from Orders", true)
	f("from Orders where (a = 1", false)
	f("from Orders where (a = 1\n)", true)
	f("from Orders where a = 'x", false)
	f(`from Orders where a = '(\'{'`, true)
	f(`from "a`, false)
	f("from Orders \\", false)
	f("from Orders // (", true)
	f("from Orders // (\nselect {", false)
	f("from Orders)", true) // This is invalid, but more input would not fix it.
}

func TestComplete(t *testing.T) {
	v := completer{collections: []string{"Orders", "Others"}, indexes: []string{"Orders/ByCity"}, fields: map[string][]string{
		"from 'orders'": {"Freight", "ShipTo", "ShipTo.City"}, "from index 'orders/bycity'": {"City"},
	}}
	f := func(text string, want ...string) {
		t.Helper()
		word, got := v.complete(t.Context(), text)
		if diff := cmp.Diff(got, want); diff != "" || !strings.HasSuffix(text, word) {
			t.Errorf("complete(%q) replaces %q; candidates (-got +want):\n%s", text, word, diff)
		}
	}
	f("fr", "from", "from index")
	f("from O", "Orders", "Others")
	f("from index ", "'Orders/ByCity'")
	f("from index 'orders/By", "'Orders/ByCity'")
	f(`from index "O`, `"Orders/ByCity"`)
	f("from index 'Orders/ByCity' where (ci", "City")
	f("from Orders where ship", "ShipTo", "ShipTo.City")
	f("from Orders where ShipTo.c", "ShipTo.City")
	f("from 'Orders' order by fr", "Freight", "from", "from index")
	f("from Orders where s", "ShipTo", "ShipTo.City", "select", "score()", "search(", "spatial.circle(",
		"spatial.distance(", "spatial.within(", "startsWith(", "suggest(", "sum(")
	f("from Orders as o where o.fr", "o.Freight")
	f(".schema ot", "Others")
}
