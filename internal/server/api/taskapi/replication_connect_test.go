package taskapi_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// startWithLoopback starts a node whose tasks can connect only to test servers on the loopback
// address.
func startWithLoopback(t *testing.T) *apitest.Node {
	t.Helper()
	return apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1")
}

// awaitResponse polls path until the response contains part.
func awaitResponse(n *apitest.Node, path, part string) apitest.Response {
	n.T.Helper()
	for deadline := time.Now().Add(time.Minute); ; <-time.After(2 * time.Millisecond) {
		resp := n.Do("GET", path, "")
		if strings.Contains(resp.Body, part) {
			return resp
		}
		if time.Now().After(deadline) {
			n.T.Fatalf("timed out waiting for GET %s to contain %s: %s", path, part, resp.Body)
		}
	}
}

func TestExternalReplication_WaitsForItsDestination(t *testing.T) {
	t.Parallel()
	n := startWithLoopback(t)
	putRavenConnectionString(n, "db1", "other", n.URL, "db2")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.Want(http.StatusOK, "POST", externalReplicationPath, `{"Watcher":{"Name":"ext","ConnectionStringName":"other"}}`)
	const infoPath = "/databases/db1/task?type=Replication&taskName=ext"
	awaitResponse(n, infoPath, "does not exist").WantField(t, nil, "DestinationUrl")
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2&replicationFactor=1", `{"DatabaseName":"db2"}`)
	awaitResponse(n, "/databases/db2/docs?id=a", `"@id":"a"`)
	resp := awaitResponse(n, infoPath, `"TaskConnectionStatus":"Active"`)
	resp.WantField(t, n.URL, "DestinationUrl")
	resp.WantField(t, "00:00:00", "DelayReplicationFor")
	awaitResponse(n, "/metrics", `rookery_task_processed_total{database="db1",kind="Replication",task="ext"} 1`)
}

// The hub is in db1 and its sink in db2 of the same node. The sink asks for both directions, but
// the hub has the default mode, HubToSink. A document that is written while the hub is disabled
// reaches the sink only after the hub has been put again, which enables it.
func TestHub_EndsItsConnectionsWhenDisabled(t *testing.T) {
	t.Parallel()
	n := startWithLoopback(t)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2&replicationFactor=1", `{"DatabaseName":"db2"}`)
	n.Want(http.StatusOK, "PUT", hubTaskPath, `{"Name":"h"}`)
	putRavenConnectionString(n, "db2", "hub", n.URL, "db1")
	n.Want(http.StatusOK, "POST", "/databases/db2/admin/tasks/sink-pull-replication",
		`{"PullReplicationAsSink":{"ConnectionStringName":"hub","HubName":"h","Mode":"HubToSink,SinkToHub"}}`)
	const hubPath = "/databases/db1/tasks/pull-replication/hub?name=h"
	awaitResponse(n, hubPath, `"DestinationDatabase":"db2"`).WantField(t, "HubToSink", "OngoingTasks", 0, "Mode")
	n.Want(http.StatusOK, "GET", hubPath, "").WantField(t, "127.0.0.1", "OngoingTasks", 0, "DestinationUrl")
	n.Want(http.StatusOK, "GET", hubPath, "", "Raven-Client-Version", "5.4.0").WantField(t, n.URL, "OngoingTasks", 0, "DestinationUrl")
	awaitResponse(n, "/databases/db2/tasks/status", "The hub allows only HubToSink")

	n.Want(http.StatusOK, "POST", "/databases/db1/admin/tasks/state?type=PullReplicationAsHub&taskName=h&disable=true", "")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	awaitResponse(n, "/databases/db2/tasks/status", `is disabled`)
	n.Want(http.StatusNotFound, "GET", "/databases/db2/docs?id=a", "")
	n.Want(http.StatusOK, "PUT", hubTaskPath, `{"Name":"h"}`)
	awaitResponse(n, "/databases/db2/docs?id=a", `"@id":"a"`)
}

func TestMetrics_DropDeletedIndexAndTask(t *testing.T) {
	t.Parallel()
	n := startWithLoopback(t)
	wantSeries := func(want bool) {
		t.Helper()
		n.Server.Monitor().Sampler().SampleNow(t.Context())
		body := n.Want(http.StatusOK, "GET", "/metrics", "").Body
		for _, label := range []string{`index="Names"`, `task="mail"`} {
			if got := strings.Contains(body, label); got != want {
				t.Errorf("series with %s exist = %v, want %v", label, got, want)
			}
		}
	}
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes",
		`{"Indexes":[{"Name":"Names","Maps":["from o in docs.Orders select new { o.Name }"]}]}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"mail","Query":"from Orders"}`)
	wantSeries(true)
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/indexes?name=Names", "")
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/subscriptions?taskName=mail", "")
	wantSeries(false)
}
