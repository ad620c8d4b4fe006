package released

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"testing"
)

func TestReleased_MetricsKeepNamesTypesAndLabels(t *testing.T) {
	current, err := listMetrics("../..")
	must(t, err)
	if want := "rookery_requests_total counter class, code"; !slices.Contains(current, want) {
		t.Fatalf("listMetrics() = %q, want it to contain %q", current, want)
	}
	next := recorder{root: "../..", folder: t.TempDir()}
	must(t, next.recordMetrics())
	for _, folder := range append(releaseDirs(t), next.folder) {
		recorded, err := readLines(filepath.Join(folder, "metrics.txt"))
		if errors.Is(err, fs.ErrNotExist) && folder != next.folder {
			continue // the release had no metrics
		}
		must(t, err)
		for _, line := range recorded {
			if !slices.Contains(current, line) {
				t.Errorf("%s has a metric that was removed or changed: %s", folder, line)
			}
		}
	}
}
