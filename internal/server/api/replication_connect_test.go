package api_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
)

// startWithLoopback starts a node whose tasks can connect to the servers of tests, and to nothing else.
func startWithLoopback(t *testing.T) *node {
	t.Helper()
	return startNodeWith(t, memfs.New(memfs.WithoutCrashes()), api.New, "--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1")
}

// awaitAnswer asks until the response has a part.
func (n *node) awaitAnswer(path, part string) answer {
	n.t.Helper()
	for limit := time.Now().Add(time.Minute); ; <-time.After(2 * time.Millisecond) {
		a := n.ask("GET", path, "")
		if strings.Contains(a.body, part) {
			return a
		}
		if time.Now().After(limit) {
			n.t.Fatalf("GET %s never has %s: %s", path, part, a.body)
		}
	}
}

func TestExternalReplication_WaitsForItsDestination(t *testing.T) {
	n := startWithLoopback(t)
	n.putRavenString("db1", "other", n.url, "db2")
	n.want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.want(http.StatusOK, "POST", externalTasks, `{"Watcher":{"Name":"ext","ConnectionStringName":"other"}}`)
	const info = "/databases/db1/task?type=Replication&taskName=ext"
	n.awaitAnswer(info, "does not exist").wantMember(t, nil, "DestinationUrl")
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2&replicationFactor=1", `{"DatabaseName":"db2"}`)
	n.awaitAnswer("/databases/db2/docs?id=a", `"@id":"a"`)
	a := n.awaitAnswer(info, `"TaskConnectionStatus":"Active"`)
	a.wantMember(t, n.url, "DestinationUrl")
	a.wantMember(t, "00:00:00", "DelayReplicationFor")
}

func TestHub_EndsItsConnectionsWhenDisabled(t *testing.T) {
	n := startWithLoopback(t)
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2&replicationFactor=1", `{"DatabaseName":"db2"}`)
	n.want(http.StatusOK, "PUT", hubTasks, `{"Name":"h"}`)
	n.putRavenString("db2", "hub", n.url, "db1")
	n.want(http.StatusOK, "POST", "/databases/db2/admin/tasks/sink-pull-replication", `{"PullReplicationAsSink":{"ConnectionStringName":"hub","HubName":"h","Mode":"HubToSink,SinkToHub"}}`)
	const hub = "/databases/db1/tasks/pull-replication/hub?name=h"
	n.awaitAnswer(hub, `"DestinationDatabase":"db2"`).wantMember(t, "HubToSink", "OngoingTasks", 0, "Mode")
	n.awaitAnswer("/databases/db2/tasks/status", "The hub allows only HubToSink")

	n.want(http.StatusOK, "POST", "/databases/db1/admin/tasks/state?type=PullReplicationAsHub&taskName=h&disable=true", "")
	n.want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.awaitAnswer("/databases/db2/tasks/status", `is disabled`)
	n.want(http.StatusNotFound, "GET", "/databases/db2/docs?id=a", "")
	n.want(http.StatusOK, "PUT", hubTasks, `{"Name":"h"}`)
	n.awaitAnswer("/databases/db2/docs?id=a", `"@id":"a"`)
}
