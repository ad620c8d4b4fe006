package query_test

import (
	"os"
	"strings"
	"testing"
)

// TestSelect_CommonArrayAndDateTasks runs the cases in testdata/tasks.txt: common operations on
// arrays and dates, for which other query languages have dedicated functions.
//
// The file starts with an introductory paragraph and the document to query. Each case consists of a
// "# title" line, a query, a line "----" and the expected row.
func TestSelect_CommonArrayAndDateTasks(t *testing.T) {
	text, err := os.ReadFile("testdata/tasks.txt")
	if err != nil {
		t.Fatal(err)
	}
	head, tasks, _ := strings.Cut(string(text), "\n\n# ")
	_, document, _ := strings.Cut(head, "\n\n")
	d := newShopDatabase(t)
	d.putText(t, "things/1", strings.TrimSuffix(document, "}")+`,"@metadata":{"@collection":"Things"}}`)
	n := 0
	for task := range strings.SplitSeq(tasks, "\n\n# ") {
		title, rest, _ := strings.Cut(task, "\n")
		query, want, ok := strings.Cut(rest, "\n----\n")
		if !ok {
			t.Fatalf("%s: no separator between the query and its rows", title)
		}
		n++
		t.Run(title, func(t *testing.T) { d.wantRows(t, query, `{"day":"2024-06-01"}`, strings.TrimSpace(want)) })
	}
	if n < 20 {
		t.Errorf("found %d cases, want at least 20", n)
	}
}
