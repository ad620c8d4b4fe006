package failover_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"path"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
)

// Node A restarts on an old copy of its disk, so the cluster excludes it: the other nodes refuse
// its connections. An excluded node refuses writes, which would reach no other node, and fails
// health checks. It also refuses the reads of a client (recognized by the header
// Raven-Client-Version), so that the client fails over. Other reads and exports still work.
//
// The later restarts on oldCopy do not roll the disk back again, because the node has kept writing
// to that copy. They show that the node remembers its exclusion, until it is removed and added
// again.
func TestExcludedNode_RefusesWritesUntilItRejoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		restart := func(disk *memfs.FS) {
			n := c.nodes["a"]
			n.stop()
			n.disk, n.faultyFS = disk, errorfs.New(disk)
			c.start("a")
		}
		c.nodes["a"].stop()
		oldCopy := copyDisk(t, c.nodes["a"].disk)
		restart(c.nodes["a"].disk)
		c.healAndSettle()

		c.network.Cut("a")
		restart(oldCopy)
		// succeeds, because the node cannot know yet that it is excluded
		c.mustDo("a", "PUT", "/databases/shop/docs?id=early", `{}`)
		c.healAndSettle()

		const reason = "its cluster refuses it"
		wantExcluded := func() {
			t.Helper()
			for _, request := range []string{
				"PUT /databases/shop/docs?id=late", "POST /databases/shop/bulk_insert?id=1", "GET /databases/shop/hilo/next?tag=a",
				"PATCH /databases/shop/queries", "POST /databases/shop/smuggler/import", "PUT /admin/databases?name=other",
				"GET /databases/shop/healthcheck", "GET /databases/shop/stats?failure=check", "GET /info/tcp?tcp=health-check",
				"GET /build/version?health=check",
			} {
				c.wantResponse("a", request, "{}", http.StatusServiceUnavailable, reason)
			}
			db, err := c.nodes["a"].Database(t.Context(), "shop")
			must(t, err)
			if err := db.Do(t.Context(), &database.Delete{}); !isError[*cluster.ExcludedError](err) {
				t.Errorf("a write that bypasses HTTP returns %v, want an ExcludedError", err)
			}
			c.mustDo("a", "GET", "/databases/shop/docs?id=early", "")
			c.wantResponse("a", "GET /databases/shop/smuggler/export", "", http.StatusOK, "")
		}
		wantExcluded()
		c.wantResponse("a", "GET /admin/cluster/status", "", http.StatusOK, `"Kind":"Excluded"`)

		read := httptest.NewRequestWithContext(t.Context(), "GET", "http://a/databases/shop/docs?id=early", nil)
		read.Header.Set("Raven-Client-Version", "7.2")
		w := httptest.NewRecorder()
		if c.handler("a").ServeHTTP(w, read); w.Code != http.StatusServiceUnavailable {
			t.Errorf("a client's read has status %d, want 503", w.Code)
		}
		saveAccount(t, c) // the client prefers node A, and fails over

		c.network.Cut("a")
		restart(oldCopy)
		wantExcluded()

		c.healAndSettle()
		c.mustDo("b", "DELETE", "/admin/cluster/node?nodeTag=A", "")
		restart(oldCopy)
		<-time.After(5 * time.Second)
		_, err := c.nodes["b"].Membership().ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: "a", Tag: "A"}})
		must(t, err)
		c.mustDo("b", "PUT", "/admin/databases/node?name=shop&node=A", "")
		c.healAndSettle()
		c.mustDo("a", "GET", "/databases/shop/healthcheck", "")
		c.mustDo("a", "PUT", "/databases/shop/docs?id=rejoined", `{}`)
		c.wantEverywhere("/docs?id=rejoined", "rejoined")
	})
}

// copyDisk returns a copy of the disk of a stopped node.
func copyDisk(t *testing.T, src *memfs.FS) *memfs.FS {
	t.Helper()
	dst := memfs.New(memfs.WithoutCrashTracking())
	for _, name := range src.Files() {
		content, err := vfs.ReadFile(src, name)
		must(t, err)
		must(t, dst.MkdirAll(path.Dir(name)))
		f, err := dst.Open(name, vfs.Write|vfs.Create)
		must(t, err)
		_, err = f.WriteAt(content, 0)
		must(t, errors.Join(err, f.Close()))
	}
	return dst
}
