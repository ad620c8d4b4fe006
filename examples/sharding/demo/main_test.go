//go:build examples

package main

import (
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

func TestRun_PrintsDocumentedOutput(t *testing.T) {
	t.Parallel()
	var urls []string
	for range 3 {
		node := rookerytest.Node(t)
		rookerytest.Open(t, node, client.Config{})
		urls = append(urls, rookerytest.URL(t, node)+"/"+rookerytest.Database)
	}
	var out strings.Builder
	if err := run(t.Context(), urls, &out); err != nil {
		t.Fatal(err)
	}
	readme, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(readme), "```text\n"+out.String()+"```") {
		t.Errorf("the README lacks this output:\n%s", out.String())
	}
}
