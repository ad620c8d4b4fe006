//go:build unix

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/test/nodes"
)

// addReplica creates a new database on firstNode, and adds a replica of it on addedNode. The
// returned function waits until that replica is a member and all nodes agree on the group, which
// shows that each build applied the same commands with the same result.
func (u *upgradeCluster) addReplica(firstNode, addedNode int) (await func()) {
	u.t.Helper()
	name := nodes.Tag(firstNode) + "-to-" + nodes.Tag(addedNode)
	mustRequest := func(node int, request string, in any) {
		u.t.Helper()
		u.WaitUntil(request, func() error { return u.Do(u.t.Context(), node, request, in, nil) })
	}
	mustRequest(nodeA, "PUT /admin/databases?raft-request-id=create-"+name+"&name="+name, nodes.Object{
		"DatabaseName": name, "Topology": nodes.Object{"Members": []string{nodes.Tag(firstNode)}},
	})
	mustRequest(firstNode, "PUT /databases/"+name+"/docs?id=first", nodes.Object{"Value": 1})
	mustRequest(nodeA, "PUT /admin/databases/node?raft-request-id=add-"+name+"&name="+name+"&node="+nodes.Tag(addedNode), nil)
	mustRequest(addedNode, "GET /databases/"+name+"/docs?id=first", nil)
	return func() {
		u.t.Helper()
		u.WaitUntil("all nodes know the new member of "+name, func() error {
			var groups []string
			for node := range nodes.Count {
				var record struct {
					Topology struct {
						Members           []string
						ReplicationFactor int
						Stamp             json.RawMessage
					}
				}
				if err := u.Do(u.t.Context(), node, "GET /admin/databases?name="+name, nil, &record); err != nil {
					return err
				}
				topology := record.Topology
				groups = append(groups, fmt.Sprintf("%v %d %s", topology.Members, topology.ReplicationFactor, topology.Stamp))
				if !slices.Contains(topology.Members, nodes.Tag(addedNode)) || groups[node] != groups[0] {
					return fmt.Errorf("the nodes report the groups %q, want them equal and with the new member", groups)
				}
			}
			return nil
		})
	}
}

// changeGroups adds replicas in both directions between A, which runs this build, and the nodes
// that run the older build. The caller must call the returned function once all nodes are upgraded.
// It waits until both new replicas are members.
func (u *upgradeCluster) changeGroups() (await func()) {
	u.t.Helper()
	awaitReplicaOnOlder, awaitReplicaOnCurrent := u.addReplica(nodeA, nodeC), u.addReplica(nodeB, nodeA)
	awaitReplicaOnOlder()
	// The earliest builds, which lack this route, never report that a new replica has caught up. If
	// B runs one of them, the replica on A can become a member only after B is upgraded.
	if u.Do(u.t.Context(), nodeB, "GET /admin/cluster/status", nil, nil) == nil {
		awaitReplicaOnCurrent()
	}
	u.settle("add replicas")
	return func() { awaitReplicaOnOlder(); awaitReplicaOnCurrent() }
}
