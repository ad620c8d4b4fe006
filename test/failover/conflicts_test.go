package failover_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

const (
	shopPath = "/databases/shop"
	// solverPath is the route that configures how the database resolves conflicts.
	solverPath = "/admin/replication/conflicts/solver?name=shop"
)

func (c *testCluster) setBalance(host string, n int) {
	c.mustDo(host, "PUT", shopPath+firstAccountPath, fmt.Sprintf(`{"Balance":%d,"@metadata":{"@collection":"Accounts"}}`, n))
}

// Each node, cut off from the others, sets a different bit of the balance and adds an attachment.
// The script combines the bits, so a balance of 7 shows that all three versions were merged.
func TestConflict_ScriptMergesThreeVersionsWithAttachments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "POST", solverPath, `{"ResolveByCollection":{"Accounts":{"Script":"return {Balance: docs.reduce((all, d) => all | d.Balance, 0)};"}}}`)
		c.healAndSettle()
		for i, host := range hosts {
			c.network.Cut(host)
			c.setBalance(host, 1<<i)
			c.mustDo(host, "PUT", shopPath+"/attachments?id=accounts/1&name="+host, "from "+host)
		}
		c.wantEverywhere(firstAccountPath, `"Balance":7,`)
		c.wantEverywhere(firstAccountPath, `"@collection":"Accounts"`)
		for _, host := range hosts {
			c.wantEverywhere("/attachments?id=accounts/1&name="+host, "from "+host)
		}
	})
}

// A deletes a document while B changes it, and automatic resolution is off. A put on any of the
// nodes then resolves the conflict, and the document keeps its attachment everywhere, even on A.
func TestConflict_ResolvingAgainstDeleteKeepsAttachments(t *testing.T) {
	for _, resolvingHost := range hosts {
		synctest.Test(t, func(t *testing.T) {
			const photo = "/attachments?id=accounts/1&name=photo"
			c := newCluster(t)
			c.mustDo("a", "POST", solverPath, `{"ResolveToLatest":false}`)
			c.mustDo("a", "PUT", shopPath+photo, "smile")
			c.healAndSettle()
			c.network.Cut("a")
			c.setBalance("b", 1)
			c.mustDo("a", "DELETE", shopPath+firstAccountPath, "")
			c.wantEverywhere("/replication/conflicts", `"TotalResults":2`)
			c.setBalance(resolvingHost, 2)
			c.wantEverywhere(photo, "smile")
		})
	}
}

// Resolving a conflict stores the conflicting versions as revisions. Only 1,024 of them are kept.
func TestConflict_RevisionsAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: creates more than a thousand conflicts")
	}
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		for i := range 1100 {
			c.network.Cut("a")
			c.setBalance("a", i)
			c.setBalance("b", -1)
			c.network.HealAll()
			<-time.After(6 * time.Second)
		}
		c.wantEverywhere("/debug/storage/report", `"ConflictRevisions":{"Count":1024,`)
	})
}
