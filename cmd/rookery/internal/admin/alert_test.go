package admin

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

func TestAlert_ListsChecksAndSilences(t *testing.T) {
	t.Parallel()
	down := alert.Alert{ID: "down", Severity: alert.Warning, Text: "B is silent.", Cure: "Start it."}
	missing := alert.Alert{ID: "missing", Severity: alert.Warning, CausedBy: "down", Dismissed: true}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method + " " + r.URL.Path + "?" + r.URL.RawQuery {
		case "GET /admin/alerts?":
			_ = json.NewEncoder(w).Encode(alert.List{Results: []alert.Alert{down, missing}})
		case "GET /databases/Shop/alerts?":
			_ = json.NewEncoder(w).Encode(alert.List{Results: []alert.Alert{missing, {Severity: alert.Hint}}})
		case "POST /admin/alerts/dismiss?forever=true&id=down", "POST /databases/Shop/alerts/postpone?id=missing&seconds=172800":
			w.WriteHeader(http.StatusNoContent)
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	cluster, database := program.ExpectAt(t, server.URL), program.ExpectAt(t, server.URL+"/Shop")
	cluster(0, "  B is silent.\n  Cure: Start it.\n    warning missing since", "alert list", "-o", "table")
	cluster(1, "the status is Warning", "alert list", "--check")
	database(0, `"Dismissed":true`, "alert list", "--check")
	cluster(0, "Alert down dismissed.", "alert dismiss", "down", "--forever")
	database(0, "postponed for 2d", "alert postpone", "missing", "2d")
	database(2, "not a duration", "alert postpone", "missing", "500ms")
}
