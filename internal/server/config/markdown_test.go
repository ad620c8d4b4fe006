package config_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/config"
)

var update = flag.Bool("update", false, "rewrite docs/reference/settings.md")

func TestMarkdown_MatchesDocs(t *testing.T) {
	const path = "../../../docs/reference/settings.md"
	if *update {
		if err := os.WriteFile(path, []byte(config.Markdown()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(config.Markdown(), string(got)); d != "" {
		t.Errorf("docs/reference/settings.md is out of date; run go test ./internal/server/config -update (-want +got):\n%s", d)
	}
}

func TestTable_KeysAreUniqueAndHaveNoUnderscore(t *testing.T) {
	seen := map[string]bool{}
	for e := range config.Defaults().Entries() {
		if lower := strings.ToLower(e.Key); seen[lower] {
			t.Errorf("%s is listed twice", e.Key)
		} else {
			seen[lower] = true
		}
		if strings.Contains(e.Key, "_") {
			t.Errorf("%s has an underscore, which the environment reads as a dot", e.Key)
		}
	}
	// Guard against passing only because Entries yields too few settings.
	if len(seen) < 80 {
		t.Errorf("the table has %d settings, want at least 80", len(seen))
	}
}
