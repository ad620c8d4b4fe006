package values_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The tables in docs/internals/format/cluster-values.md must match the ones in format.go word for
// word, apart from quotes and JSON examples. The test finds the rows in the comments of format.go
// as tab-indented lines with three columns. It also checks their number, so that it cannot pass by
// finding none.
func TestValuesFormat_AgreesWithTheDocument(t *testing.T) {
	readFile := func(path string) string {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(string(b), "`", "")
	}
	page, code := readFile("../../../docs/internals/format/cluster-values.md"), readFile("format.go")
	rows := 0
	for _, m := range regexp.MustCompile(`(?m)^//\t(\S+) {2,}(\S.*?) {2,}(\S.*)$`).FindAllStringSubmatch(code, -1) {
		if m[1] == "field" || m[1] == "tree" {
			continue
		}
		rows++
		description, _, _ := strings.Cut(strings.ReplaceAll(m[3], `"`, ""), ": {")
		if row := "| " + m[1] + " | " + strings.ReplaceAll(m[2], `"`, "") + " | " + description; !strings.Contains(page, row) {
			t.Errorf("cluster-values.md lacks the table row %q", row)
		}
	}
	if rows != 16 {
		t.Errorf("%d rows in format.go, want 16", rows)
	}
}
