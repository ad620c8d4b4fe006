package failover_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
)

const dropC = `{"DatabaseNames":["shop"],"HardDelete":true,"FromNodes":["C"]}`

func TestReplica_HandsOverAttachments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.isolate("c")
		c.ask("c", "PUT", "/databases/shop/attachments?id=accounts/1&name=note", "only on C")
		c.ask("a", "DELETE", "/admin/databases", dropC)
		c.settle()
		if got := c.ask("a", "GET", "/databases/shop/attachments?id=accounts/1&name=note", ""); got != "only on C" {
			t.Errorf("the attachment is %q", got)
		}
		// would be refused if the old replica still existed
		c.ask("a", "PUT", "/admin/databases/node?name=shop&node=C", "")
	})
}

// A new, empty replica must not be mistaken for the previous replica on the same node.
func TestReplica_AddedAgainLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		for i := range 20 {
			c.ask("c", "PUT", "/databases/shop/docs?id=hot", fmt.Sprintf(`{"N":%d}`, i))
		}
		first := c.ask("c", "PUT", "/databases/shop/docs?id=users/", `{"Name":"first"}`)
		c.settle()
		c.ask("a", "DELETE", "/admin/databases", dropC)
		c.settle()
		c.ask("a", "PUT", "/admin/databases/node?name=shop&node=C", "")
		c.settle()
		for range 25 {
			if got := c.ask("c", "PUT", "/databases/shop/docs?id=users/", `{}`); strings.Split(got, ",")[0] == strings.Split(first, ",")[0] {
				t.Fatalf("an ID is generated again: %s", got)
			}
		}
		c.wantEverywhere("/collections/stats", `"CountOfDocuments":28`)
	})
}
