package taskapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The test deploys one definition file for each group of ongoing tasks to the source node.
// Deploying the same files again, or their export, must change nothing. The export is then deployed
// to the target node, whose own export must be identical. Exported files omit Disabled, so the test
// inserts it to keep the copied tasks from running; a later update must leave them disabled.
func TestDefinitions_OngoingTasksRoundTrip(t *testing.T) {
	t.Parallel()
	source, target := startBackupNode(t), startBackupNode(t)
	for _, n := range []*apitest.Node{source, target} {
		n.Want(http.StatusOK, "PUT", "/databases/db1/admin/connection-strings",
			`{"Name":"far","Type":"Raven","Database":"b","TopologyDiscoveryUrls":["https://far.invalid"]}`)
		n.Want(http.StatusOK, "PUT", "/databases/db1/admin/connection-strings",
			`{"Name":"mq","Type":"Queue","BrokerType":"Kafka","KafkaConnectionSettings":{"BootstrapServers":"k.invalid"}}`)
	}
	const orders = `"Transforms":[{"Collections":["Orders"],"Script":null}]`
	files := definitionsBody(
		"etl/a.json", `{"Name":"a","Disabled":true,"ConnectionStringName":"far",`+orders+`}`,
		"etl/b.json", `{"Name":"b","Disabled":true,"ConnectionStringName":"mq",`+orders+`}`,
		"queue-sinks/c.json", `{"Name":"c","Disabled":true,"ConnectionStringName":"mq","Scripts":[{"Queues":["Orders"],"Script":"put('a', this)"}]}`,
		"replications/d.json", `{"Name":"d","Disabled":true,"ConnectionStringName":"far","DelayReplicationFor":"00:01:00"}`,
		"hubs/e.json", `{"Name":"e","Disabled":true,"DelayReplicationFor":"00:01:00"}`,
		"sinks/f.json", `{"Name":"f","Disabled":true,"ConnectionStringName":"far","HubName":"Orders"}`,
	)
	deploy(source, "", files, true, "Create etl/a", "Create etl/b", "Create queue-sinks/c", "Create replications/d", "Create hubs/e", "Create sinks/f")
	deploy(source, "?prune=true", files, true)
	checkSchemas(source)
	exported := source.Want(http.StatusOK, "GET", definitionsPath, "").Body
	deploy(source, "?prune=true", exported, true)
	target.Want(http.StatusOK, "POST", definitionsPath, strings.ReplaceAll(exported, `"Definition":{`, `"Definition":{"Disabled":true,`))
	if diff := cmp.Diff(exported, target.Want(http.StatusOK, "GET", definitionsPath, "").Body); diff != "" {
		t.Error(diff)
	}

	changed := strings.NewReplacer("Orders", "Users", "00:01:00", "00:02:00").Replace(exported)
	deploy(target, "", changed, true, "Update etl/a", "Update etl/b", "Update queue-sinks/c", "Update replications/d", "Update hubs/e", "Update sinks/f")
	deploy(target, "?prune=true", changed, true)
	target.Want(http.StatusOK, "GET", "/databases/db1/task?type=RavenEtl&taskName=a", "").WantField(t, "Disabled", "TaskState")
}
