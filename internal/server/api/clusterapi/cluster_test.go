package clusterapi_test

import (
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

// A node without a leader responds with a status that makes clients fail over. The test starts only
// node A of a cluster of three, so no leader can be elected.
func TestCluster_RespondsWith503WithoutLeader(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	disk := memfs.New()
	clustertest.Bootstrap(t, disk, "data/System", "A", state.Node{Tag: "A"}, state.Node{Tag: "B"}, state.Node{Tag: "C"})
	cfg, _, err := config.Parse([]string{"--DataDir=data", "--Cluster.OperationTimeoutInSec=1"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Open(server.Options{Config: cfg, FS: disk, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	logBuffer := logbuffer.New(slog.DiscardHandler, slog.LevelWarn)
	handler, recorder := apitest.NewHandler(apitest.Options{Server: s, Now: time.Now, Logger: slog.New(logBuffer), Logs: logBuffer}), httptest.NewRecorder()
	handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodPut, "/admin/databases?name=db", strings.NewReader(`{"DatabaseName":"db"}`)))
	if recorder.Code != http.StatusServiceUnavailable || !strings.Contains(recorder.Body.String(), "Cluster.NoLeaderException") {
		t.Errorf("got %d %s, want 503 with NoLeaderException", recorder.Code, recorder.Body)
	}
}

// A client can replace the list of a database's nodes, but cannot remove the only replica.
func TestModifyTopology_ValidatesMembers(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/admin/databases/topology/modify?name=db1"
	if index, _ := n.Want(http.StatusOK, "POST", path, `{"Members":["A"],"Promotables":null}`).Get(t, "RaftCommandIndex").(float64); index < 1 {
		t.Errorf("RaftCommandIndex = %v, want at least 1", index)
	}
	n.Want(http.StatusBadRequest, "POST", path, `{"Members":["A","B"]}`).WantError(t, "BadRequestException", `the cluster has no node "B"`)
	n.Want(http.StatusBadRequest, "POST", path, `{"Members":[]}`).WantError(t, "BadRequestException", "delete the database instead")
	n.Want(http.StatusBadRequest, "POST", path, `{}`).WantError(t, "BadRequestException", "Members")
}
