package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Index events are reported from creation to deletion, including changes of priority and lock mode.
// The protocol has only one event for an index that runs again, IndexPromotedFromIdle, so it is
// also sent when a disabled or paused index resumes.
func TestChanges_ReportIndexLifecycle(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	apitest.PutUsers(n, "Ada")
	w := newWatcher(n)
	w.runCommand("watch-index", "users/byname")
	wantEvents := func(status int, method, path, body string, events ...string) {
		t.Helper()
		n.Want(status, method, "/databases/db1/"+path, body)
		w.readUntil(events[len(events)-1])
		w.wantNotifications(events...)
	}
	wantEvents(http.StatusCreated, "PUT", "indexes", `{"Indexes":[`+apitest.UsersByName+`]}`, "IndexAdded Users/ByName", "BatchCompleted Users/ByName")
	wantEvents(http.StatusNoContent, "POST", "indexes/set-priority", `{"IndexNames":["Users/ByName"],"Priority":"High"}`, "PriorityChanged Users/ByName")
	wantEvents(http.StatusNoContent, "POST", "indexes/set-lock", `{"IndexNames":["Users/ByName"],"Mode":"LockedError"}`, "LockModeChanged Users/ByName")
	wantEvents(http.StatusNoContent, "POST", "admin/indexes/disable?name=Users/ByName", "", "IndexDemotedToDisabled Users/ByName")
	wantEvents(http.StatusNoContent, "POST", "admin/indexes/enable?name=Users/ByName", "", "IndexPromotedFromIdle Users/ByName")
	wantEvents(http.StatusNoContent, "POST", "admin/indexes/stop?name=Users/ByName", "", "IndexPaused Users/ByName")
	wantEvents(http.StatusNoContent, "POST", "admin/indexes/start?name=Users/ByName", "", "IndexPromotedFromIdle Users/ByName")
	wantEvents(http.StatusNoContent, "DELETE", "indexes?name=Users/ByName", "", "IndexRemoved Users/ByName")
}

// A client that caches aggressively, that is, uses cached responses without contacting the server,
// gets one notification for each transaction, without details of what changed.
func TestChanges_InvalidateAggressiveCache(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	w := newWatcher(n)
	w.runCommand("watch-aggressive-caching")
	n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs",
		`{"Commands":[{"Type":"PUT","Id":"a/1","Document":{}},{"Type":"PUT","Id":"a/2","Document":{}}]}`)
	w.wantNotifications("AggressiveCacheChange")
	w.wantNotifications()
	w.runCommand("unwatch-aggressive-caching")
	n.Put("a/1", "")
	w.wantNotifications()
}
