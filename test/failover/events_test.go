package failover_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// eventTexts returns the texts of a node's events that contain a substring, oldest first.
func (c *testCluster) eventTexts(host, part string) (texts []string) {
	list, _ := c.nodes[host].Monitor().Events(eventlog.Query{Text: part, OldestFirst: true})
	for _, e := range list {
		texts = append(texts, e.Text)
	}
	return texts
}

// wantLogged checks that the event log of a node has exactly the given number of events containing
// a substring.
func (c *testCluster) wantLogged(host, part string, times int) {
	c.t.Helper()
	if got := len(c.eventTexts(host, part)); got != times {
		c.t.Errorf("node %s has logged %q %d times, want %d:\n%s", host, part, got, times, strings.Join(c.eventTexts(host, ""), "\n"))
	}
}

// wantBrokenLinks checks which links a node reports as broken. "B>C" means that B cannot connect to
// C, although C is up.
func (c *testCluster) wantBrokenLinks(host string, want ...string) {
	c.t.Helper()
	var got []string
	for _, n := range c.nodes[host].Monitor().ClusterOverview().Nodes {
		for _, to := range n.Record.Unreached {
			got = append(got, n.Tag+">"+to)
		}
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("node %s shows the broken links %v, want %v", host, got, want)
	}
}

func TestEvents_AreLoggedOnEveryNode(t *testing.T) {
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "POST", "/databases/shop/admin/expiration/config", `{"Disabled":false}`)
		c.mustDo("a", "POST", "/databases/shop/admin/tasks/assign?name=Expiration&node=C", "")
		<-time.After(time.Second)

		// Two followers lose contact with each other. The leader can learn of this only through
		// gossip.
		c.network.CutLink("b", "c")
		c.network.CutLink("c", "b")
		<-time.After(25 * time.Second)
		c.wantBrokenLinks("a", "B>C", "C>B")
		c.healAndSettle()
		c.wantBrokenLinks("a")
		for _, host := range hosts {
			c.wantLogged(host, "Node B cannot connect to node C", 1)
			c.wantLogged(host, "Node B can connect to node C again", 1)
		}

		// A stopped node is reported as away (offline), not as a broken link, so the only "cannot
		// connect" events remain the two from above. After its restart, the node logs the events
		// that were committed meanwhile, exactly once.
		c.nodes["c"].stop()
		<-time.After(10 * time.Second)
		c.wantBrokenLinks("a")
		c.start("c")
		c.healAndSettle()
		c.wantLogged("a", "cannot connect", 2)
		c.wantLogged("a", "task Expiration moved from node C to node", 1)
		c.nodes["b"].stop()
		c.start("b")
		c.healAndSettle()
		for _, host := range hosts {
			c.wantLogged(host, "Node C is away", 1)
			c.wantLogged(host, "Node C is back", 1)
		}

		// Each election is logged, even if elections follow each other faster than a node polls for
		// changes.
		termBefore := c.leadership("a").Term
		for range 3 {
			must(t, c.nodes["a"].Membership().Reelect(t.Context()))
			<-time.After(50 * time.Millisecond)
		}
		<-time.After(2 * time.Second)
		for term := termBefore + 1; term <= termBefore+3; term++ {
			c.wantLogged("c", fmt.Sprintf("is the leader in term %d: node ", term), 1)
		}

		c.wantLogged("c", "does not respond", 0)

		// A node is removed while it is down.
		c.nodes["c"].stop()
		<-time.After(10 * time.Second)
		c.mustDo("a", "DELETE", "/admin/cluster/node?nodeTag=C", "")
		// The leader sends notices of the removal for a few seconds. A node that gets one leaves at once,
		// and may never connect.
		<-time.After(10 * time.Second)
		c.start("c")
		c.healAndSettle()
		c.wantLogged("a", "Node C left the cluster", 1)
		if len(c.eventTexts("a", "was refused: node C was removed"))+len(c.eventTexts("b", "was refused: node C was removed")) == 0 {
			t.Errorf("no node logged that the removed node was refused; A logged %q", c.eventTexts("a", ""))
		}
	})
}
