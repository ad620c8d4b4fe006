package query_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/rql"
)

var update = flag.Bool("update", false, "rewrite testdata/wrong.txt; review the diff afterwards")

// TestNewPlan_ErrorMessages compares the error messages for queries that parse but cannot be
// planned with the golden file testdata/wrong.txt. Syntax errors are covered by testdata/errors.txt
// in package rql.
//
// A line "====" separates cases, and a line "----" separates a query from its message. A line "with
// {…}" after the query gives its parameters.
func TestNewPlan_ErrorMessages(t *testing.T) {
	const name = "testdata/wrong.txt"
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var blocks []string
	for block := range strings.SplitSeq(string(data), "====\n") {
		input, want, _ := strings.Cut(block, "----\n")
		got := errorMessage(t, input)
		if diff := cmp.Diff(want, got); diff != "" && !*update {
			t.Errorf("%s(-want +got):\n%s", input, diff)
		}
		blocks = append(blocks, input+"----\n"+got)
	}
	if !*update {
		return
	}
	if err := os.WriteFile(name, []byte(strings.Join(blocks, "====\n")), 0o644); err != nil {
		t.Fatal(err)
	}
}

// errorMessage parses and plans the query of one case, and returns the text of its error. If there
// is no error, it returns "nothing is wrong".
func errorMessage(t *testing.T, input string) string {
	t.Helper()
	text, params, _ := strings.Cut(strings.TrimSuffix(input, "\n"), "\nwith ")
	q, err := rql.Parse(text)
	if err != nil {
		return err.Error() + "\n"
	}
	var doc jsondoc.Doc
	if params != "" {
		if doc, err = jsondoc.Parse([]byte(params)); err != nil {
			t.Fatalf("%s: %v", params, err)
		}
	}
	if _, err = query.NewPlan(q, doc); err == nil {
		return "nothing is wrong\n"
	}
	return rql.WithExcerpt(err, text).Error() + "\n"
}
