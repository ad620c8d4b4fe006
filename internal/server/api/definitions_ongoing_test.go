package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestDefinitions_OngoingTasksArriveAsTheyLeft(t *testing.T) {
	from, to := startBackupNode(t), startBackupNode(t)
	for _, n := range []*node{from, to} {
		n.want(http.StatusOK, "PUT", "/databases/db1/admin/connection-strings", `{"Name":"far","Type":"Raven","Database":"b","TopologyDiscoveryUrls":["https://far.invalid"]}`)
		n.want(http.StatusOK, "PUT", "/databases/db1/admin/connection-strings", `{"Name":"mq","Type":"Queue","BrokerType":"Kafka","KafkaConnectionSettings":{"BootstrapServers":"k.invalid"}}`)
	}
	const orders = `"Transforms":[{"Collections":["Orders"],"Script":null}]`
	files := filesOf(
		"etl/a.json", `{"Name":"a","Disabled":true,"ConnectionStringName":"far",`+orders+`}`,
		"etl/b.json", `{"Name":"b","Disabled":true,"ConnectionStringName":"mq",`+orders+`}`,
		"queue-sinks/c.json", `{"Name":"c","Disabled":true,"ConnectionStringName":"mq","Scripts":[{"Queues":["Orders"],"Script":"put('a', this)"}]}`,
		"replications/d.json", `{"Name":"d","Disabled":true,"ConnectionStringName":"far","DelayReplicationFor":"00:01:00"}`,
		"hubs/e.json", `{"Name":"e","Disabled":true,"DelayReplicationFor":"00:01:00"}`,
		"sinks/f.json", `{"Name":"f","Disabled":true,"ConnectionStringName":"far","HubName":"Orders"}`,
	)
	from.deploy("", files, true, "Create etl/a", "Create etl/b", "Create queue-sinks/c", "Create replications/d", "Create hubs/e", "Create sinks/f")
	from.deploy("?prune=true", files, true)
	exported := from.want(http.StatusOK, "GET", definitionsPath, "").body
	from.deploy("?prune=true", exported, true)
	to.want(http.StatusOK, "POST", definitionsPath, strings.ReplaceAll(exported, `"Definition":{`, `"Definition":{"Disabled":true,`))
	if diff := cmp.Diff(exported, to.want(http.StatusOK, "GET", definitionsPath, "").body); diff != "" {
		t.Error(diff)
	}

	changed := strings.NewReplacer("Orders", "Users", "00:01:00", "00:02:00").Replace(exported)
	to.deploy("", changed, true, "Update etl/a", "Update etl/b", "Update queue-sinks/c", "Update replications/d", "Update hubs/e", "Update sinks/f")
	to.deploy("?prune=true", changed, true)
	to.want(http.StatusOK, "GET", "/databases/db1/task?type=RavenEtl&taskName=a", "").wantMember(t, "Disabled", "TaskState")
}
