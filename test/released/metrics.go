package released

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var metricRow = regexp.MustCompile("(?m)^\\| `(rookery_\\w+)` \\| (\\w+) \\| ([^|]*)\\|")

// listMetrics returns a line such as "rookery_peer_up gauge peer" for each exported metric. It reads
// the reference in the source tree at root, which a test keeps equal to the table of metrics.
func listMetrics(root string) (lines []string, err error) {
	name := filepath.Join(root, "docs", "reference", "metrics.md")
	page, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	for _, row := range metricRow.FindAllStringSubmatch(string(page), -1) {
		lines = append(lines, strings.TrimSpace(strings.Join(row[1:], " ")))
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("%s lists no metrics", name)
	}
	return lines, nil
}

func (r *recorder) recordMetrics() error {
	lines, err := listMetrics(r.root)
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "metrics.txt"), lines)
}
