package failover_test

import (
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
		c.ask("a", "PUT", "/admin/databases/node?name=shop&node=C", "") // refused until it is deleted
	})
}
