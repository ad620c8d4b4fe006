package alert_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

var update = flag.Bool("update", false, "rewrite the generated part of docs/reference/alerts.md")

func TestManual_DescribesEveryRule(t *testing.T) {
	const page, marker = "../../../../docs/reference/alerts.md", "by make golden. -->\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	head, got, _ := strings.Cut(string(text), marker)
	want := rulesMarkdown()
	if *update {
		if err := os.WriteFile(page, []byte(head+marker+want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != want {
		t.Errorf("%s is out of date: run make golden", page)
	}
}

func rulesMarkdown() string {
	var b strings.Builder
	rules := slices.SortedFunc(slices.Values(alert.Rules()), func(a, b alert.Rule) int { return cmp.Compare(a.Anchor(), b.Anchor()) })
	for _, r := range rules {
		when := "at once"
		if r.Hold > 0 {
			when = fmt.Sprintf("after %.0f s", r.Hold.Seconds())
		}
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n- Severity: %s, %s.\n- Cause: %s\n- Cure: %s\n", r.Name, r.Condition, r.Severity, when, r.Cause, r.Cure)
		var effects []string
		for _, name := range r.Explains {
			effects = append(effects, string(name))
		}
		if len(effects) > 0 {
			fmt.Fprintf(&b, "- Explains: %s.\n", strings.Join(effects, ", "))
		}
	}
	return b.String()
}
