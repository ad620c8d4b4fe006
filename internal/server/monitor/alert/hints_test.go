package alert_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

func TestHints_AreBoundedAndExpire(t *testing.T) {
	var h alert.Hints
	want := func(database string, count int) {
		t.Helper()
		if got := len(h.Examples(alert.SlowQuery, database)); got != count {
			t.Fatalf("%s has %d examples, want %d", database, got, count)
		}
	}
	for i := range 40 {
		h.Record(alert.SlowQuery, "Shop", alert.Example{Key: fmt.Sprint(i), Text: strings.Repeat("é", 400), At: epoch})
		h.Record(alert.SlowQuery, "Deleted", alert.Example{Key: "same", At: epoch})
	}
	want("Deleted", 1)
	if got := h.Examples(alert.SlowQuery, "Shop")[0]; got.Key != "39" || len(got.Text) > alert.TextBytesMax {
		t.Errorf("the first example is %v, want the newest one, truncated", got)
	}
	exists := func(database string) bool { return database == "Shop" }
	h.Expire(epoch.Add(59*time.Minute), exists)
	want("Shop", alert.ExamplesMax)
	want("Deleted", 0)
	h.Replace(alert.SlowQuery, "Shop", []alert.Example{{At: epoch}})
	want("Shop", 1)
	h.Expire(epoch.Add(time.Hour), exists)
	want("Shop", 0)
}
