package admin

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// A node crashes before its second event reaches the disk, and reuses that event's number after the
// restart. The mock node responds with beforeCrash to the first request, and with afterCrash to the
// later ones, which have the parameter "after".
//
// The eventReader must print both events with that number, and must not print the first event
// twice. The eventReader must also replace the control characters in the first event's text.
func TestClusterEvents_FollowsAcrossCrash(t *testing.T) {
	t.Parallel()
	first := eventlog.Event{Number: 1, At: time.Unix(1, 0), Text: "first\x1b[2J\u009b"}
	beforeCrash := eventsPage{Started: time.Unix(1, 0), Last: 2, Results: []eventlog.Event{{Number: 2, At: time.Unix(2, 0), Text: "unsaved", Count: 3}, first}}
	afterCrash := eventsPage{Started: time.Unix(3, 0), Last: 2, Results: []eventlog.Event{first, {Number: 2, At: time.Unix(3, 0), Text: "restarted"}}}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page := beforeCrash
		if n, err := strconv.ParseUint(r.URL.Query().Get("after"), 10, 64); err == nil {
			page = afterCrash
			page.Results = slices.DeleteFunc(slices.Clone(afterCrash.Results), func(e eventlog.Event) bool { return e.Number <= n })
		}
		_ = json.NewEncoder(w).Encode(page)
	}))
	defer node.Close()
	var out strings.Builder
	r := eventReader{address: node.URL, filters: url.Values{}, format: "table", out: &out, stderr: &out}
	if err := r.printNewest(t.Context(), 10); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		page, err := r.fetchNew(t.Context())
		if err == nil {
			err = r.print(page)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for line := range strings.Lines(out.String()) {
		got = append(got, strings.Join(strings.Fields(line)[2:], " "))
	}
	if want := []string{"first [2J", "unsaved (repeated 3 times)", "restarted"}; !slices.Equal(got, want) {
		t.Errorf("printed events = %q, want %q", got, want)
	}
}

// The output or error of each command must contain the first argument of wantOutput. If that
// argument is empty, the command must print nothing.
func TestClusterEvents_AppliesAndValidatesFilters(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	address = address[:strings.LastIndex(address, "/")]
	wantOutput := func(want string, args ...string) {
		t.Helper()
		out, _, err := program.Run(t, "", append([]string{"cluster", "events", address}, args...)...)
		if err != nil {
			out = err.Error()
		}
		if !strings.Contains(out, want) || want == "" && out != "" {
			t.Errorf("cluster events %q printed %q, want it to contain %q", args, out, want)
		}
	}
	wantOutput(`"Kind":"Node","Severity":"Info","Node":"A","Text":"Node A started`, "--json", "--since", "1h", "--node", "a")
	wantOutput("Info     Node        Node A started", "-o", "table")
	wantOutput("", "--kind", "election")
	wantOutput("one of Node, Election", "--kind", "weather")
	wantOutput("use table or ndjson", "--follow", "-o", "csv")
}
