//go:build operations && linux

package small_test

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
)

var (
	binary = flag.String("binary", "", "the rookery binary, built with the tag faults")
	out    = flag.String("out", "", "directory for the logs of the nodes; by default a temporary one")
)

// cluster is a cluster of small machines, each of which holds the database.
type cluster struct {
	*nodes.Cluster
	t       *testing.T
	profile *nodes.SmallProfile
}

func startCluster(t *testing.T, count int) *cluster {
	t.Helper()
	if *binary == "" {
		t.Skip("set -binary, or use make small-cluster")
	}
	c := &cluster{t: t, profile: nodes.NewSmallProfile(t)}
	options := nodes.Options{Binary: *binary, Nodes: count, Profile: c.profile}
	if *out != "" {
		options.LogDir = filepath.Join(*out, t.Name())
		c.must(os.MkdirAll(options.LogDir, 0o755))
	}
	c.Cluster = nodes.Start(t, options)
	return c
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// sumMetric returns the sum of the series that start with prefix, over all nodes.
func (c *cluster) sumMetric(prefix string) (sum float64) {
	for _, url := range c.PublicURLs() {
		response, err := http.Get(url + "/metrics")
		c.must(err)
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		c.must(err)
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, prefix) {
				fields := strings.Fields(line)
				value, err := strconv.ParseFloat(fields[len(fields)-1], 64)
				c.must(err)
				sum += value
			}
		}
	}
	return sum
}

// waitForResults waits until a query has the wanted number of results on every node.
func (c *cluster) waitForResults(query string, want int) {
	c.t.Helper()
	for node := range c.PublicURLs() {
		c.WaitUntil("node "+nodes.Tag(node)+" has caught up", func() error {
			var got struct{ TotalResults int }
			err := c.Do(c.t.Context(), node, "POST queries", nodes.Object{"Query": query + " limit 0"}, &got)
			if err == nil && got.TotalResults != want {
				return fmt.Errorf("%q has %d results, want %d", query, got.TotalResults, want)
			}
			return err
		})
	}
}

// Each of twelve nodes takes writes and receives the writes of all others. The cluster survives the
// loss of its leader, which catches up after a restart.
func TestTwelveNodes_FormOneCluster(t *testing.T) {
	const count, ordersPerNode = 12, 20
	const query = "from Orders where Total > 0"
	c := startCluster(t, count)
	for node := range count {
		c.putAll(node, node*ordersPerNode, ordersPerNode, putOrder)
	}
	c.waitForResults(query, count*ordersPerNode)

	leader := c.Leader()
	c.Kill(leader)
	c.WaitUntil("a cluster-wide transaction commits", func() error {
		_, err := c.Transact(t.Context(), (leader+1)%count, "last-order", putOrder(count*ordersPerNode))
		return err
	})
	c.Restart(leader)
	c.waitForResults(query, count*ordersPerNode+1)
	c.logMemory()
}

func (c *cluster) logMemory() {
	var largest int64
	for node := range c.PublicURLs() {
		var stats struct{ Resident int64 }
		c.must(c.Do(c.t.Context(), node, "GET /admin/debug/memory/stats", nil, &stats))
		largest = max(largest, stats.Resident)
	}
	c.t.Logf("the largest node has %d MiB resident, including mapped files", largest>>20)
}
