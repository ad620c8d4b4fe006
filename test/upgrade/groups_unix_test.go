//go:build unix

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/test/nodes"
)

// addReplica creates a database on one node and has it fill a replica on another one. The function that it returns waits until that is a member, and all nodes
// agree on the group: each build has applied the same commands to the same effect.
func (u *upgrade) addReplica(from, to int) (await func()) {
	u.t.Helper()
	name := nodes.Tag(from) + "-to-" + nodes.Tag(to)
	do := func(node int, request string, in any) {
		u.t.Helper()
		u.Until(request, func() error { return u.Do(u.t.Context(), node, request, in, nil) })
	}
	do(a, "PUT /admin/databases?raft-request-id=create-"+name+"&name="+name, nodes.Object{"DatabaseName": name, "Topology": nodes.Object{"Members": []string{nodes.Tag(from)}}})
	do(from, "PUT /databases/"+name+"/docs?id=first", nodes.Object{"Value": 1})
	do(a, "PUT /admin/databases/node?raft-request-id=add-"+name+"&name="+name+"&node="+nodes.Tag(to), nil)
	do(to, "GET /databases/"+name+"/docs?id=first", nil)
	return func() {
		u.t.Helper()
		u.Until("all nodes know the new member of "+name, func() error {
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
				t := record.Topology
				groups = append(groups, fmt.Sprintf("%v %d %s", t.Members, t.ReplicationFactor, t.Stamp))
				if !slices.Contains(t.Members, nodes.Tag(to)) || groups[node] != groups[0] {
					return fmt.Errorf("they have %q", groups)
				}
			}
			return nil
		})
	}
}

// changeGroups adds replicas in both directions between A, which runs this build, and the older nodes. The function that it returns is for when all are upgraded.
func (u *upgrade) changeGroups() (await func()) {
	u.t.Helper()
	toOlder, toCurrent := u.addReplica(a, c), u.addReplica(b, a)
	toOlder()
	// The first builds never say that a replica is complete. They are known by lacking this route.
	if u.Do(u.t.Context(), b, "GET /admin/cluster/status", nil, nil) == nil {
		toCurrent()
	}
	u.settle("add replicas")
	return func() { toOlder(); toCurrent() }
}
