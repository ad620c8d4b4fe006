package main

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The code and the output shown in the guide match queue.go and the demo.
func TestGuide_MatchesCodeAndOutput(t *testing.T) {
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(string(text), "\r", "")
	}
	guide, code := read("../../../docs/develop/queues.md"), read("../queue.go")
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(guide, -1)
	if len(blocks) < 4 {
		t.Errorf("the guide has %d Go code blocks, want at least 4", len(blocks))
	}
	for _, block := range blocks {
		if !strings.Contains(code, block[1]) {
			t.Errorf("queue.go does not contain this code from the guide:\n%s", block[1])
		}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		var out strings.Builder
		if err := run(ctx, &out); err != nil || !strings.Contains(guide, "demo\n"+out.String()+"```") {
			t.Errorf("the guide does not show what the demo prints (error: %v):\n%s", err, &out)
		}
	})
}
