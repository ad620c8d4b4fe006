package replication_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/thirdparty"
)

// restart starts an unsecured server again, on a new port.
func (s *server) restart() {
	s.t.Helper()
	s.start(append(loopbackOnlyArgs, "--ServerUrl=http://127.0.0.1:0")...)
}

// request sends a request to the database Shop of an unsecured server, and returns the response.
func (s *server) request(method, path, body string) string {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.URL+"/databases/Shop/"+path, strings.NewReader(body))
	must(s.t, err)
	resp, err := http.DefaultClient.Do(req)
	must(s.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusBadRequest {
		s.t.Fatalf("%s %s: status %d, %v: %s", method, path, resp.StatusCode, err, text)
	}
	return string(text)
}

// writeEveryKind stores value in an ordinary and in a cluster-wide write, and increments a counter.
func (s *server) writeEveryKind(value string, delta int) {
	s.t.Helper()
	s.put(value, "ordinary", value)
	s.request("POST", "bulk_docs?disableAtomicDocumentWrites=true",
		`{"TransactionMode":"ClusterWide","Commands":[{"Type":"PUT","Id":"cluster-wide","Document":{"Value":"`+value+`"}}]}`)
	s.increment("ordinary", delta)
}

func (s *server) increment(id string, delta int) {
	s.t.Helper()
	s.request("POST", "counters", fmt.Sprintf(
		`{"Documents":[{"DocumentId":%q,"Operations":[{"Type":"Increment","CounterName":"likes","Delta":%d}]}]}`, id, delta))
}

// The restored files show no sign that changes have ever left the server. Clients write, and the
// server is restarted, before the replication task is added again.
func TestCopyOlderThanFirstTask_LosesNoWrite(t *testing.T) {
	t.Parallel()
	a, b := startPlain(t), startPlain(t)
	a.writeEveryKind("first", 1)
	a.Stop(t)
	must(t, os.CopyFS(a.path("copy"), os.DirFS(a.path("data"))))
	a.restart()
	a.run("replication", "add", a.shopURL, b.shopURL)
	for range 3 {
		a.writeEveryKind("lost", 10)
	}
	a.put("lost", "first", "marker")
	b.awaitValue("lost", "marker")

	a.Kill()
	must(t, os.RemoveAll(a.path("data/Databases")))
	must(t, os.RemoveAll(a.path("data/System")))
	must(t, os.Rename(a.path("copy/Databases"), a.path("data/Databases")))
	must(t, os.Rename(a.path("copy/System"), a.path("data/System")))
	a.restart()
	a.awaitValue("first", "ordinary")
	a.Stop(t) // A clean shutdown without a write must not make the files look current.
	a.restart()
	a.writeEveryKind("new", 100)
	a.increment("first", 1) // A new counter must not bring back the old body.
	a.Stop(t)
	a.restart()

	a.run("replication", "add", a.shopURL, b.shopURL)
	b.run("replication", "add", b.shopURL, a.shopURL)
	for _, s := range []*server{b, a} {
		s.awaitValue("lost", "lost", "first", "marker")
		s.awaitValue("new", "new", "ordinary", "cluster-wide")
		thirdparty.Await(t, "the counter has the increments of both histories", func() error {
			if got := s.request("GET", "counters?docId=ordinary", ""); !strings.Contains(got, `"TotalValue":131`) {
				return fmt.Errorf("counters at %s = %s, want a total of 131", s.URL, got)
			}
			return nil
		})
	}
}

func TestCleanRestart_ContinuesEtags(t *testing.T) {
	t.Parallel()
	s := startPlain(t)
	for i, command := range [][]string{{"version"}, {"check", "data"}, {"compact", "data", "Shop"}} {
		s.Stop(t)
		s.run(command...)
		s.restart()
		got := s.request("PUT", "docs?id=doc", `{}`)
		if !strings.Contains(got, fmt.Sprintf(`"A:%d-`, i+1)) || strings.Count(got, "A:") != 1 {
			t.Errorf("after rookery %s, the response is %s, want one entry with the etag %d", command[0], got, i+1)
		}
	}
}
