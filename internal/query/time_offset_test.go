package query_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/rql"
)

func TestNewPlan_AppliesOffsetOfNow(t *testing.T) {
	now := time.Date(2024, 3, 31, 10, 20, 30, 400, time.UTC)
	check := func(offset, want string) {
		t.Helper()
		q, err := rql.Parse("from Events where At = now('" + offset + "')")
		if err != nil {
			t.Fatal(err)
		}
		var got string
		if plan, err := query.NewPlanWith(q, nil, query.PlanEnv{Now: now}); err != nil {
			got = err.Error()
		} else {
			got = plan.String()
		}
		if !strings.Contains(got, want) {
			t.Errorf("now(%q): got %s, want %s", offset, got, want)
		}
	}
	check("-7d", "2024-03-24T00:00:00.0000000Z")
	check("+1y6mo", "2025-09-01T00:00:00.0000000Z")
	check("-1mo0d", "2024-02-29T00:00:00.0000000Z")
	check(" - 2 Hours ", "2024-03-31T08:00:00.0000000Z")
	check("1d 90min 5s", "2024-04-01T11:50:35.0000000Z")
	check("0y", "2024-01-01T00:00:00.0000000Z")
	for _, invalid := range []string{"", "-", "7", "d", "1d1y", "1d1d", "1.5d", "1w", "--1d", "99999999999s"} {
		check(invalid, "is not an offset for now()")
	}
	check("8000y", "beyond the years")
	check("-9999999999d", "beyond the years")
}
