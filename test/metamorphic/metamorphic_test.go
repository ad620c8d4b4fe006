package metamorphic

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

var (
	seedsFlag  = flag.Uint64("seeds", 3, "the number of seeds")
	firstFlag  = flag.Uint64("first", 1, "the first seed")
	shrinkFlag = flag.Bool("shrink", true, "shrink generated scripts that fail")
	stepsFlag  = flag.Bool("steps", false, "print the result of each step, and the final state of each replica")
)

func TestSeeds(t *testing.T) {
	tiertest.Medium(t)
	for seed := *firstFlag; seed < *firstFlag+*seedsFlag; seed++ {
		t.Run(fmt.Sprint("sequential-", seed), func(t *testing.T) { testGenerated(t, generateSequential(seed)) })
		t.Run(fmt.Sprint("concurrent-", seed), func(t *testing.T) { testGenerated(t, generateConcurrent(seed)) })
	}
}

func testGenerated(t *testing.T, s script) {
	t.Helper()
	t.Parallel()
	found := findDifferences(t, s)
	if len(found) == 0 {
		return
	}
	d := found[0]
	s = d.script
	s.configurations = []string{d.configuration}
	if *shrinkFlag {
		s = shrink(s, func(candidate script) bool {
			others := findDifferences(t, candidate)
			i := slices.IndexFunc(others, func(other difference) bool { return other.symptom == d.symptom })
			if i >= 0 {
				d = others[i]
			}
			return i >= 0
		})
	}
	t.Errorf("%s\n\n# To keep this script as a test, save it as testdata/NAME.txt.\n%s", d, s)
}

func TestScripts(t *testing.T) {
	tiertest.Medium(t)
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no scripts: %v", err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range findDifferences(t, mustParse(t, string(text))) {
				t.Error(d)
			}
		})
	}
}

func findDifferences(t *testing.T, s script) []difference {
	t.Helper()
	found, results := check(t, s)
	if *stepsFlag {
		for _, name := range slices.Sorted(maps.Keys(results)) {
			t.Logf("%s:\n%s", name, formatResult(s, results[name]))
		}
	}
	return found
}

func formatResult(s script, r result) string {
	var b strings.Builder
	for i, st := range r.steps {
		fmt.Fprintf(&b, "%s %-36s %s", st.start.Format("04:05.0000"), s.steps[i], st.response.outcome())
		for _, id := range slices.Sorted(maps.Keys(st.after)) {
			fmt.Fprintf(&b, " [%s %s]", id, st.after[id][values])
		}
		if !st.response.ok() {
			fmt.Fprintf(&b, " %.300s", strings.TrimSpace(st.response.body))
		}
		b.WriteByte('\n')
	}
	for _, host := range slices.Sorted(maps.Keys(r.replicas)) {
		for _, id := range slices.Sorted(maps.Keys(r.replicas[host])) {
			for _, a := range aspects {
				fmt.Fprintln(&b, "node", host, id, a, cmp.Or(r.replicas[host][id][a], "-"))
			}
		}
	}
	return b.String()
}

func mustParse(t *testing.T, text string) script {
	t.Helper()
	s, err := parseScript(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestParseScript_ReadsWhatAFailurePrints(t *testing.T) {
	for seed := range uint64(100) {
		for _, s := range []script{generateSequential(seed), generateConcurrent(seed)} {
			if got, want := mustParse(t, s.String()).String(), s.String(); got != want {
				t.Fatalf("got\n%s\nwant\n%s", got, want)
			}
		}
	}
}

func TestShrink_KeepsOnlyTheStepsThatMatter(t *testing.T) {
	const header = "sequential strict\nseed 0\n"
	noise := strings.Repeat("a put doc1 1\n", 7)
	s := mustParse(t, header+noise+"a put doc2 2\n"+noise+"a delete doc3\n"+noise)
	got := shrink(s, func(s script) bool { return s.mentions("doc2") && s.mentions("doc3") })
	if want := header + "a put doc2 2\na delete doc3\n"; got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestCheckSchema_ReportsOnlyNewInvalidValues(t *testing.T) {
	c := checker{script: mustParse(t, "sequential single\na put doc1 1\na schema Users\na put doc1 2\na revert doc1 1")}
	for _, value := range []string{"1", "1", "2", "1"} {
		after := snapshot{"doc1": {body: newBody(value, "Users"), values: value + ":"}}
		c.steps = append(c.steps, stepResult{after: after})
	}
	c.checkSchema()
	if len(c.found) != 1 || len(c.found[0].script.steps) != 4 {
		t.Errorf("got %v, want one difference, after the revert", c.found)
	}
}
