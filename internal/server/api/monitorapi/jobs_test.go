package monitorapi_test

import (
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

// TestJobs_ReportRuns runs in a synctest bubble, without a network, so that the time of each run is
// deterministic. The bubble's clock starts at 2000-01-01T00:00:00Z. Expiration is enabled one
// second later, runs at once, and is due again after 100 seconds. The test compares only the
// entries of the jobs Expiration and Refresh, which it cuts out of the response.
func TestJobs_ReportRuns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		logger := slog.New(slog.DiscardHandler)
		s, err := server.Open(server.Options{Config: c, FS: memfs.New(memfs.WithoutCrashTracking()), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: logger})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}()
		h := apitest.NewHandler(apitest.Options{Server: s, Now: time.Now, Logger: logger, Logs: logbuffer.New(slog.DiscardHandler, slog.LevelWarn)})
		request := func(method, path, body string) string {
			t.Helper()
			w := httptest.NewRecorder()
			h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body)))
			if w.Code >= http.StatusBadRequest {
				t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
			}
			return w.Body.String()
		}
		request("PUT", "/admin/databases?name=db1", `{"DatabaseName":"db1"}`)
		request("PUT", "/databases/db1/docs?id=a", `{"@metadata":{"@expires":"2000-01-01T00:00:00Z"}}`)
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		request("POST", "/databases/db1/admin/expiration/config", `{"Disabled":false,"DeleteFrequencyInSec":100}`)
		synctest.Wait()
		_, jobs, _ := strings.Cut(request("GET", "/databases/db1/debug/jobs", ""), `{"Name":"Expiration"`)
		jobs, _, _ = strings.Cut(jobs, `,{"Name":"TombstoneCleanup"`)
		want := `,"RunsOn":"OneNode","Enabled":true,"NextRun":"2000-01-01T00:01:41.0000000Z","LastRun":{"Start":"2000-01-01T00:00:01.0000000Z","Duration":0,"Processed":1},"LastFailure":null},` +
			`{"Name":"Refresh","RunsOn":"OneNode","Enabled":false,"NextRun":null,"LastRun":null,"LastFailure":null}`
		if diff := cmp.Diff(want, jobs); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// Unlike TestJobs_ReportRuns, this test sends its request through apitest.Node, which checks the
// response against the route's description.
func TestJobs_AreListed(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/databases/db1/debug/jobs", "").WantField(t, "Expiration", "Jobs", 1, "Name")
}
