package entrytest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Case is one case of a script.
type Case struct {
	Comment    string
	Definition string
	Loadable   [][2]string // ID and JSON of the documents that the map can load
	Items      [][2]string // ID and JSON of the items to map
	input      string      // the text above "----", as written in the file
	want       string
}

// Run runs eval on each case of the scripts that match pattern, and compares its result with the
// expected output.
func Run(t *testing.T, pattern string, eval func(t testing.TB, c Case) string) {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no scripts match %s: %v", pattern, err)
	}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			var blocks []string
			for _, c := range Read(t, name) {
				got := eval(t, c)
				if got != "" && !strings.HasSuffix(got, "\n") {
					got += "\n"
				}
				if diff := cmp.Diff(c.want, got); diff != "" && !isUpdateMode() {
					t.Errorf("%s\n(-want +got):\n%s", c.input, diff)
				}
				blocks = append(blocks, c.input+"----\n"+got)
			}
			if !isUpdateMode() {
				return
			}
			if err := os.WriteFile(name, []byte(strings.Join(blocks, "====\n")), 0o600); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// isUpdateMode reports whether the test was started with -update. The calling test package must
// declare that flag.
func isUpdateMode() bool {
	f := flag.Lookup("update")
	return f != nil && f.Value.String() == "true"
}

// Read returns the cases of a script.
func Read(t testing.TB, name string) []Case {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var cases []Case
	for block := range strings.SplitSeq(string(data), "====\n") {
		input, want, _ := strings.Cut(block, "----\n")
		c := Case{input: input, want: want}
		for line := range strings.Lines(input) {
			c.addLine(line)
		}
		c.Definition = strings.TrimSuffix(c.Definition, "\n")
		cases = append(cases, c)
	}
	return cases
}

func (c *Case) addLine(line string) {
	id, text, _ := strings.Cut(strings.TrimSpace(line[min(len(line), 2):]), " ")
	switch {
	case strings.HasPrefix(line, "# ") && c.Definition == "":
		c.Comment += line
	case strings.HasPrefix(line, "+ "):
		c.Loadable = append(c.Loadable, [2]string{id, text})
	case strings.HasPrefix(line, "> "):
		c.Items = append(c.Items, [2]string{id, text})
	default:
		c.Definition += line
	}
}
