package server_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
)

// rollingCluster has three nodes, in which node C has the first turn but has paused its indexes.
type rollingCluster struct {
	t     *testing.T
	nodes []*testNode
}

func (c rollingCluster) propose(cmd state.Command) {
	c.t.Helper()
	if _, err := c.nodes[0].Propose(c.t.Context(), "", cmd); err != nil {
		c.t.Fatal(err)
	}
	advanceSeconds(2)
}

func (c rollingCluster) put(field, options string) {
	c.t.Helper()
	const definition = `{"I":{"Name":"I","Maps":["from d in docs select new { d.%s }"],%s}}`
	c.propose(state.PutIndexes{Name: "Shop", Static: fmt.Appendf(nil, definition, field, options)})
}

func (c rollingCluster) indexes(node int) *index.Set {
	c.t.Helper()
	db, err := c.nodes[node].Database(c.t.Context(), "Shop")
	if err != nil {
		c.t.Fatal(err)
	}
	return db.Indexes()
}

// want checks the states of the nodes in the record, followed by the statuses of node A's indexes.
func (c rollingCluster) want(want string) {
	c.t.Helper()
	d, err := c.nodes[0].Cluster().State().Find("Shop")
	if err != nil {
		c.t.Fatal(err)
	}
	var got []string
	for _, tag := range []string{"A", "B", "C"} {
		if node, ok := d.IndexDeployments()["I"].ActiveDeployments[tag]; ok {
			got = append(got, tag+":"+string(node.State))
		}
	}
	for _, x := range c.indexes(0).All() {
		got = append(got, fmt.Sprint(x.Status(), "/built=", x.InitialBuildDone()))
	}
	if got := strings.Join(got, " "); got != want {
		c.t.Fatalf("got %q, want %q", got, want)
	}
}

func TestRollingIndex_IsBuiltNodeByNode(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	const rolling = `"DeploymentMode":"Rolling"`
	const waiting = "A:Pending B:Pending C:Running Pending/built=false"
	for name, finish := range map[string]func(c rollingCluster){
		"in order": func(c rollingCluster) {
			c.indexes(1).Pause()
			c.indexes(2).Resume()
			c.put("A", rolling+`,"Priority":"High"`)
			c.want("A:Pending B:Running C:Done Pending/built=false")
			c.indexes(1).Resume()
		},
		"record put back": func(c rollingCluster) {
			c.indexes(1).Pause()
			c.indexes(2).Resume()
			c.put("A", rolling+`,"Fields":{"A":{"Storage":"Yes"},"G":{"Spatial":{}},`+
				`"Q":{"Spatial":{"Strategy":"QuadPrefixTree"}},"B":{"Spatial":{"Strategy":"BoundingBox"}}}`)
			before, _ := c.nodes[0].Cluster().State().Database("Shop")
			record := before.AppendRecord(nil, index.ClientDefinitionsJSON(before.Field("Indexes")))
			c.propose(state.UpdateDatabase{Name: "Shop", Record: record})
			after, _ := c.nodes[0].Cluster().State().Database("Shop")
			if got, want := string(after.Field("RollingIndexes")), string(before.Field("RollingIndexes")); got != want {
				c.t.Errorf("deployments = %s, want %s", got, want)
			}
			c.indexes(1).Resume()
		},
		"paused by name, then disabled": func(c rollingCluster) {
			c.indexes(2).Resume()
			advanceSeconds(20)
			live := c.indexes(2).All()[0]
			live.Pause()
			c.put("B", rolling)
			c.put("B", rolling+`,"State":"Disabled"`)
			c.nodes[0].restart()
			advanceSeconds(2)
			if got := c.indexes(0).All()[0].Status(); got != "Disabled" {
				c.t.Errorf("status of the previous version = %s, want Disabled", got)
			}
			c.put("B", rolling)
			c.want("A:Pending B:Pending C:Running Running/built=true Pending/built=false")
			live.Resume()
		},
		"dead node": func(c rollingCluster) {
			c.nodes[2].stop()
			advanceSeconds(90)
			c.want("A:Done B:Done C:Pending Running/built=true")
			c.nodes[2].restart()
		},
		"removed replica": func(c rollingCluster) {
			c.propose(state.DeleteDatabases{Names: []string{"Shop"}, FromNodes: []string{"C"}})
		},
		"restart and stale report": func(c rollingCluster) {
			c.nodes[0].restart()
			c.propose(state.FinishIndexDeployment{Name: "Shop", Index: "I", Tag: "C", Deployment: 1})
			c.want(waiting)
			c.indexes(2).Resume()
		},
		"parallel, then replaced": func(c rollingCluster) {
			c.put("A", `"DeploymentMode":"Parallel"`)
			c.want("Running/built=true")
			c.put("B", rolling)
			c.want("A:Pending B:Pending C:Running Running/built=true Pending/built=false")
			c.indexes(2).Resume()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := rollingCluster{t, startThreeNodes(t)}
				c.propose(state.CreateDatabase{Name: "Shop", Record: []byte(`{"Topology":{"Members":["A","B","C"]}}`)})
				c.indexes(2).Pause()
				c.put("A", rolling)
				c.want(waiting)
				finish(c)
				advanceSeconds(20)
				c.want("Running/built=true")
			})
		})
	}
}
