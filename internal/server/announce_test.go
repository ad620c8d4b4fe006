package server_test

import (
	"path"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A single node that is opened with a new URL has that URL in its state when Open returns.
func TestOpen_AnnouncesItsURL(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	for _, url := range []string{"http://a:1", "http://a:2"} {
		o := testOptions(disk)
		o.URL = url
		s := mustOpen(t, o)
		if n, _ := s.Cluster().State().Node("A"); n.URL != url {
			t.Errorf("URL in the cluster state = %q, want %q", n.URL, url)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// When all three nodes of a cluster start with new URLs, no leader can commit the URLs until the
// nodes are open. Open must therefore not wait for a leader.
func TestOpen_NeedsNoLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		o := testOptions(disk)
		nodes := []state.Node{{Tag: "A", URL: "http://a"}, {Tag: "B", URL: "http://b"}, {Tag: "C", URL: "http://c"}}
		clustertest.Bootstrap(t, disk, path.Join(o.Config.DataDir, "System"), "B", nodes...)
		o.URL = "http://new"
		start := time.Now()
		s := mustOpen(t, o)
		if elapsed := time.Since(start); elapsed > 0 || s.NodeTag() != "B" {
			t.Errorf("node %s opened after %v, want B at once", s.NodeTag(), elapsed)
		}
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		if n, _ := s.Cluster().State().Node("B"); n.URL != "http://b" {
			t.Errorf("URL %q was committed without a majority", n.URL)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}
