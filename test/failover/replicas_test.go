package failover_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
)

const deleteFromC = `{"DatabaseNames":["shop"],"HardDelete":true,"FromNodes":["C"]}`

func TestReplica_HandsOverAttachments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.isolate("c")
		c.mustDo("c", "PUT", "/databases/shop/attachments?id=accounts/1&name=note", "only on C")
		c.mustDo("a", "DELETE", "/admin/databases", deleteFromC)
		c.healAndSettle()
		if got := c.mustDo("a", "GET", "/databases/shop/attachments?id=accounts/1&name=note", ""); got != "only on C" {
			t.Errorf("the attachment on A is %q, want the content written on C", got)
		}
		// Adding C again would be refused if its old replica had not been deleted.
		c.mustDo("a", "PUT", "/admin/databases/node?name=shop&node=C", "")
	})
}

// A new, empty replica must not be mistaken for the previous replica on the same node.
//
// The 20 writes to "hot" raise the etag of C's first replica, and the new replica's 25 writes pass
// through the same etags. These writes must reach the other nodes, and must not be given the
// generated ID of the first user; the ID is the first property of the response. The 28 documents
// are these 25, the first user, "hot" and accounts/1.
func TestReplica_AddedAgainLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		for i := range 20 {
			c.mustDo("c", "PUT", "/databases/shop/docs?id=hot", fmt.Sprintf(`{"N":%d}`, i))
		}
		first := c.mustDo("c", "PUT", "/databases/shop/docs?id=users/", `{"Name":"first"}`)
		c.healAndSettle()
		c.mustDo("a", "DELETE", "/admin/databases", deleteFromC)
		c.healAndSettle()
		c.mustDo("a", "PUT", "/admin/databases/node?name=shop&node=C", "")
		c.healAndSettle()
		for range 25 {
			if got := c.mustDo("c", "PUT", "/databases/shop/docs?id=users/", `{}`); strings.Split(got, ",")[0] == strings.Split(first, ",")[0] {
				t.Fatalf("an ID is generated again: %s", got)
			}
		}
		c.wantEverywhere("/collections/stats", `"CountOfDocuments":28`)
	})
}

// The replica opens, but cannot read a document that it has to hand over.
func TestReplica_WithDamagedPageIsRemovedAndKeepsItsFiles(t *testing.T) {
	runObserverTest(t, nil, func(c *testCluster) {
		c.network.Cut("c")
		c.mustDo("c", "PUT", "/databases/shop/docs?id=large", `{"Text":"`+strings.Repeat("x", 20_000)+`intact"}`)
		c.stopWithUnreplicatedWrite("c")
		c.nodes["c"].disk.Corrupt("data/Databases/shop/data", func(data []byte) []byte {
			return bytes.ReplaceAll(data, []byte("intact"), []byte("broken"))
		})
		c.restartAndHeal("c")
		c.mustDo("a", "DELETE", "/admin/databases", deleteFromC)
		c.awaitGroup("B")
		if _, err := c.nodes["c"].disk.Stat("data/Former"); err != nil {
			c.t.Errorf("the files of C were not moved to data/Former: %v", err)
		}
	})
}
