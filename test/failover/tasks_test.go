package failover_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/rollup"
)

const expiredDoc = `{"@metadata":{"@collection":"Sessions","@expires":"1999-01-01T00:00:00Z"}}`

func (c *testCluster) taskStatus(host, database, name string) job.TaskStatus {
	c.t.Helper()
	task, err := c.nodes[host].Task(database, name)
	must(c.t, err)
	return task
}

// wantSameTasks checks that all nodes list the same tasks, and that the list contains want. It
// compares only the part of the responses after the property name HasLeader, because the part
// before it contains the tag of the responding node.
func (c *testCluster) wantSameTasks(want string) {
	c.t.Helper()
	_, first, _ := strings.Cut(c.mustDo("a", "GET", "/admin/cluster/tasks", ""), `"HasLeader"`)
	for _, host := range hosts {
		if got := c.mustDo(host, "GET", "/admin/cluster/tasks", ""); !strings.HasSuffix(got, first) || !strings.Contains(got, want) {
			c.t.Errorf("node %s lists\n%s\nand node a lists\n%s\nwant %s in both", host, got, first, want)
		}
	}
}

// When the owner of the expiration task is cut off, another node claims the task and continues its
// count of processed documents, while the former owner stops deleting. After healing, the task
// returns to its preferred node. Holder is the node that has claimed the task. With -v, the test
// logs how long the takeover took.
func TestTask_MovesWhenOwnerIsLost(t *testing.T) {
	// Each entry maps the owner to cut off to a node that stays connected. Node a is the leader.
	for lost, other := range map[string]string{"a": "b", "c": "a"} {
		synctest.Test(t, func(t *testing.T) {
			c, tag := newCluster(t), strings.ToUpper(lost)
			c.mustDo("a", "POST", shopPath+"/admin/expiration/config", `{"DeleteFrequencyInSec":1}`)
			c.mustDo("a", "POST", shopPath+"/admin/tasks/assign?name=Expiration&node="+tag, "")
			c.mustDo("b", "PUT", shopPath+"/docs?id=sessions/1", expiredDoc)
			c.healAndSettle()
			c.wantSameTasks(`"Processed":1,`)
			before := c.taskStatus(other, "shop", "Expiration")

			c.network.Cut(lost)
			cutAt := time.Now()
			for c.taskStatus(other, "shop", "Expiration").Task.Holder == tag && time.Since(cutAt) < time.Minute {
				<-time.After(time.Millisecond)
			}
			t.Logf("the task of node %s was claimed by another one after %v", tag, time.Since(cutAt))
			c.mustDo(lost, "PUT", shopPath+"/docs?id=sessions/2", expiredDoc)
			c.mustDo(other, "PUT", shopPath+"/docs?id=sessions/3", expiredDoc)
			<-time.After(10 * time.Second)
			if task := c.taskStatus(other, "shop", "Expiration"); task.State != job.Active || task.Task.Term <= before.Task.Term || task.Progress.Processed != 2 {
				t.Errorf("without node %s, the task is %+v; want it active in a later term, with 2 documents processed", tag, task)
			}
			if lag := c.taskStatus(lost, "shop", "Expiration").Lag; lag.Items != 1 {
				t.Errorf("the node that is cut off has %d expired documents, want 1", lag.Items)
			}

			c.healAndSettle()
			c.healAndSettle()
			c.wantSameTasks(`"State":"Active","Owner":"` + tag + `","Why":"preferred node","Holder":"` + tag)
			c.wantSameTasks(`"Processed":3,`)
		})
	}
}

// Two nodes that are cut off each run expiration, refresh and a time series rollup, as if both
// owned those tasks. Automatic conflict resolution is off, so any conflict between their writes
// would remain visible. The rollup's values are the first, last, minimum, maximum, sum and count of
// the two entries.
func TestTask_TwoOwnersDoNoHarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "POST", solverPath, `{"ResolveToLatest":false}`)
		c.mustDo("a", "PUT", shopPath+"/docs?id=sessions/1", expiredDoc)
		c.mustDo("a", "PUT", shopPath+"/docs?id=reminders/1", `{"Text":"call","@metadata":{"@refresh":"1999-01-01T00:00:00Z"}}`)
		c.mustDo("a", "POST", shopPath+"/timeseries?docId=accounts/1",
			`{"Name":"Sales","Appends":[{"Timestamp":"2000-01-01T00:00:00Z","Values":[5]},{"Timestamp":"2000-01-01T00:00:01Z","Values":[7]}]}`)
		policies, err := timeseries.ParseConfiguration([]byte(`{"Collections":{"Accounts":{"Policies":[{"Name":"ByMinute","AggregationTime":{"Value":60,"Unit":"Second"}}]}}}`))
		must(t, err)
		<-time.After(2 * time.Minute)
		for _, host := range hosts[:2] {
			c.network.Cut(host)
			db, err := c.nodes[host].Database(t.Context(), "shop")
			must(t, err)
			deleted, err1 := expiry.Apply(t.Context(), db, docstore.Expiration, time.Now(), 0)
			refreshed, err2 := expiry.Apply(t.Context(), db, docstore.Refresh, time.Now(), 0)
			rolled, err3 := rollup.Apply(t.Context(), db, policies, time.Now())
			must(t, errors.Join(err1, err2, err3))
			if deleted != 1 || refreshed != 1 || rolled != 1 {
				t.Fatalf("node %s has expired %d, refreshed %d and rolled up %d, want 1 of each", host, deleted, refreshed, rolled)
			}
			<-time.After(time.Second)
		}
		c.wantEverywhere("/replication/conflicts", `"TotalResults":0`)
		c.wantEverywhere("/stats", `"CountOfDocuments":2,`)
		c.wantEverywhere("/docs?id=reminders/1", `"Text":"call"`)
		c.wantEverywhere("/timeseries?docId=accounts/1&name=Sales@ByMinute", `"Values":[5,7,5,7,12,2]`)
	})
}

// A conflict on which the resolution script fails is skipped. The task tries it again when it is
// restarted from the beginning or gets a new script, but not when it is restarted from its current
// position.
func TestTask_RestartsConflictResolution(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name = "ConflictResolution"
		c := newCluster(t)
		c.mustDo("a", "POST", solverPath, `{"ResolveToLatest":false,"ResolveByCollection":{"Accounts":{"Script":"throw new Error('no idea');"}}}`)
		c.healAndSettle()
		c.network.Cut("c")
		c.setBalance("a", 1)
		c.setBalance("c", 2)
		c.healAndSettle()
		c.healAndSettle()
		c.wantSameTasks(`no idea`)
		first := c.taskStatus("a", "shop", name)
		for from, wantRetry := range map[string]bool{first.Progress.Position: false, job.Beginning: true} {
			before := c.taskStatus("a", "shop", name).Progress.LastError.At
			c.mustDo("b", "POST", shopPath+"/admin/tasks/restart?name="+name+"&from="+from, "")
			c.healAndSettle()
			if task := c.taskStatus("a", "shop", name); task.Progress.LastError.At.After(before) != wantRetry || task.Lag.Items != 1 {
				t.Errorf("from %s: got %+v with the lag %+v, want another try: %t", from, task.Progress, task.Lag, wantRetry)
			}
		}
		c.mustDo("a", "POST", solverPath, `{"ResolveToLatest":false,"ResolveByCollection":{"Accounts":{"Script":"return {Balance: 3};"}}}`)
		c.wantEverywhere(firstAccountPath, `"Balance":3,`)
	})
}

// A single node deletes expired documents even when its Raft log is out of space, and does not
// raise the cluster version to do so. The saved progress of an encrypted database is encrypted.
func TestTask_RunsOnSingleNodeEvenIfRaftLogIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{t: t, handlers: map[string]http.Handler{}, nodes: map[string]*testNode{}}
		s := c.start("a")
		c.mustDo("a", "PUT", "/admin/databases?name=shop", `{"DatabaseName":"shop","Encrypted":true,"Expiration":{"DeleteFrequencyInSec":1}}`)
		wantExpired := func(want int64) {
			t.Helper()
			c.mustDo("a", "PUT", shopPath+"/docs?id=sessions/1", expiredDoc)
			<-time.After(10 * time.Second)
			if got := c.taskStatus("a", "shop", "Expiration"); got.Progress.Processed != want || got.Lag.Items != 0 {
				t.Errorf("got %+v, want %d documents deleted", got, want)
			}
		}
		wantExpired(1)
		if got := s.Cluster().State().ClusterVersion(); got != state.FirstVersion {
			t.Errorf("the cluster version was raised to %d, want it unchanged", got)
		}
		c.mustDo("a", "POST", shopPath+"/admin/tasks/restart?name=Expiration", "")
		wantExpired(2)
		if saved := c.taskStatus("a", "shop", "Expiration").Task.Progress; len(saved) == 0 || json.Valid(saved) {
			t.Errorf("saved progress = %q, want it encrypted", saved)
		}
		c.nodes["a"].faultyFS.Fail(func(op errorfs.Op) error {
			if op.HasKind(errorfs.MutatingKinds()...) && strings.Contains(op.Name, "System") && !op.HasKind(errorfs.Sync) {
				return vfs.ErrNoSpace
			}
			return nil
		})
		indexWhenFull := s.Cluster().State().Index
		wantExpired(3)
		wantExpired(4)
		if s.Cluster().State().Index != indexWhenFull {
			t.Error("the Raft log grew although its disk was full")
		}
		c.nodes["a"].faultyFS.Fail(func(errorfs.Op) error { return nil })
		<-time.After(10 * time.Second)
	})
}
