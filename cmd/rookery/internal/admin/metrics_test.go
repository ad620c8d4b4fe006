package admin

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestMetrics_ShowsLatestValueAndRange(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got, want := r.URL.RawQuery, "database=Shop&name=index_entries&since=5m0s"; got != want {
			t.Errorf("query = %q, want %q", got, want)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"Results":[{"Name":"index_entries","Labels":{"index":"X"},"Value":7,"Values":[null,9,2]}]}`))
	}))
	defer node.Close()
	out, _, err := program.Run(t, "", "metrics", node.URL, "index_entries", "--database=Shop", "--since=5m", "-o", "csv")
	if want := "index_entries,index=X,7,2,9,"; err != nil || !strings.Contains(out, want) {
		t.Errorf("metrics printed %q, %v; want %q", out, err, want)
	}
}
