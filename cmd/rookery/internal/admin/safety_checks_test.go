package admin

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// startScriptedServer starts a server that responds to each "METHOD /path" with a fixed body. In a
// body, $force is replaced by the request's force parameter.
func startScriptedServer(t *testing.T, responses map[string]string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := responses[r.Method+" "+r.URL.Path]
		_, _ = io.WriteString(w, strings.ReplaceAll(body, "$force", r.URL.Query().Get("force")))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestDatabaseCreate_WarnsAboutDefaultSingleReplica(t *testing.T) {
	t.Parallel()
	check := func(nodes string, wantWarning bool, flags ...string) {
		t.Helper()
		url := startScriptedServer(t, map[string]string{
			"PUT /admin/databases":  `{"Topology":{"Members":["A"]}}`,
			"GET /cluster/topology": `{"Topology":{"AllNodes":` + nodes + `}}`,
		})
		_, stderr, err := program.Run(t, "", append([]string{"database", "create", url + "/Shop"}, flags...)...)
		if got := strings.Contains(stderr, "has one replica"); err != nil || got != wantWarning {
			t.Errorf("nodes %s, flags %q: got %q and %v, want a warning: %v", nodes, flags, stderr, err, wantWarning)
		}
	}
	check(`{"A":"a","B":"b"}`, true)
	check(`{"A":"a","B":"b"}`, false, "--replicas", "1")
	check(`{"A":"a","B":"b"}`, false, "--nodes", "A")
	check(`{"A":"a"}`, false)
}

// A rehab does not count as a safe copy.
func TestClusterStatus_ShowsDatabasesWithOneMember(t *testing.T) {
	t.Parallel()
	url := startScriptedServer(t, map[string]string{
		"GET /admin/cluster/status": `{"Nodes":[{"Tag":"A"},{"Tag":"B"}],
			"Databases":[{"Name":"Safe","Members":["A","B"]},{"Name":"Shop","Members":["B"],"Rehabs":["A"]}]}`,
	})
	for format, want := range map[string]string{"table": "would not survive the loss of node B", "ndjson": `"OnlyReplicaOf":["Shop"]`} {
		out, _, err := program.Run(t, "", "cluster", "status", url, "--output", format)
		if err != nil || !strings.Contains(out, want) || strings.Contains(out, "Safe") {
			t.Errorf("cluster status as %s = %q, %v, want it to contain %q and not the database Safe", format, out, err, want)
		}
	}
}

func TestClusterDemote_PassesForce(t *testing.T) {
	t.Parallel()
	url := startScriptedServer(t, map[string]string{"POST /admin/cluster/demote": `{"NodeTag":"force=$force"}`})
	if out, _, err := program.Run(t, "", "cluster", "demote", url, "B", "--force"); err != nil || !strings.Contains(out, "force=true") {
		t.Errorf("cluster demote --force = %q, %v, want the server to receive force=true", out, err)
	}
}
