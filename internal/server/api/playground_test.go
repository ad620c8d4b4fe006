package api_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/playground"
)

// The golden lists the routes that anyone on the internet can call on a playground.
func TestPlayground_AllowedRoutesMatchGolden(t *testing.T) {
	const golden = "testdata/playground.txt"
	var lines []string
	for _, rt := range api.Routes() {
		if playground.CheckRoute(rt.Method, rt.Path) == nil {
			lines = append(lines, rt.Path+" "+rt.Method+"\n")
		}
	}
	slices.Sort(lines)
	got := strings.Join(lines, "")
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(got, string(want)); diff != "" {
		t.Errorf("allowed routes (-got +want); run make golden and review it:\n%s", diff)
	}
}
