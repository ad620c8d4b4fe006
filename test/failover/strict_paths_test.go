package failover_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

// bulkAttachments returns a bulk insert of documents that each have an attachment of the given size.
func bulkAttachments(prefix string, sizesInMiB ...int) string {
	var commands []string
	for i, size := range sizesInMiB {
		id := fmt.Sprint(prefix, i)
		commands = append(commands,
			fmt.Sprintf(`{"Id":%q,"Type":"PUT","Document":%s}`, id, itemDoc),
			fmt.Sprintf(`{"Id":%q,"Type":"AttachmentPUT","Name":"a","ContentLength":%d}`, id, size<<20)+
				strings.Repeat(fmt.Sprintf("%04d", i), size<<20/4))
	}
	return "[" + strings.Join(commands, ",") + "]"
}

// Each operation would write 36 MiB in one transaction. The attachments are small, because large ones
// do not count towards its limit.
func TestStrict_OperationsSplitLargeTransactions(t *testing.T) {
	if testing.Short() {
		t.Skip("it writes 200 MiB to each node")
	}
	synctest.Test(t, func(t *testing.T) {
		const count = 36
		c := newStrictCluster(t)
		f := func(request, body string, wantStatus int) {
			t.Helper()
			<-time.After(2 * time.Second)
			c.wantAcknowledged("a", request, body)
			for i := range count {
				status, content := c.send("b", fmt.Sprint("GET /databases/shop/attachments?name=a&id=items/", i), "")
				if status != wantStatus || status == http.StatusOK && len(content) != 1<<20 {
					t.Fatalf("after %s, attachment %d: status %d, %d bytes, want %d", request, i, status, len(content), wantStatus)
				}
			}
		}
		deleteAll := func() {
			t.Helper()
			f("DELETE /databases/shop/queries", `{"Query":"from Items"}`, http.StatusNotFound)
		}
		f("POST /databases/shop/bulk_insert", bulkAttachments("items/", slices.Repeat([]int{1}, count)...), http.StatusOK)
		dump := c.mustDo("a", "POST", "/databases/shop/smuggler/export", `{"OperateOnTypes":"Documents,Attachments"}`)
		c.wantAcknowledged("a", "POST /databases/shop/admin/backup", `{"BackupType":"Snapshot","LocalSettings":{"FolderPath":"/b"}}`)
		deleteAll()
		f("POST /databases/shop/smuggler/import", dump, http.StatusOK)
		deleteAll()
		f("POST /admin/restore/documents", `{"BackupLocation":"/b","Into":"shop","Collection":"Items"}`, http.StatusOK)

		c.mustDo("a", "POST", "/databases/shop/admin/revisions/config", `{"Default":{}}`)
		f("PATCH /databases/shop/queries", `{"Query":{"Query":"from Items update { this.N = (this.N ?? 0) + 1 }"}}`, http.StatusOK)
		beforeDeletion := time.Now().Add(time.Second).UTC().Format(time.RFC3339)
		deleteAll()
		f("POST /databases/shop/revisions/revert", `{"Time":"`+beforeDeletion+`"}`, http.StatusOK)

		c.wantAcknowledged("a", "POST /databases/shop/bulk_insert", bulkAttachments("large/", 33))
		if _, content := c.send("b", "GET /databases/shop/attachments?name=a&id=large/0", ""); len(content) != 33<<20 {
			t.Errorf("the large attachment has %d bytes, want 33 MiB", len(content))
		}
		put := func(id string, size int) string {
			return fmt.Sprintf(`{"Id":%q,"Type":"PUT","Document":{"Text":%q}}`, id, strings.Repeat("x", size))
		}
		c.wantError("a", "POST /databases/shop/bulk_insert", "["+put("more/0", 1)+","+put("more/1", 33<<20)+","+put("more/2", 1)+"]",
			http.StatusRequestEntityTooLarge, "commands stored before the error: 1")
		c.wantError("b", "GET /databases/shop/docs?id=more/2", "", http.StatusNotFound, "")
	})
}

func TestStrict_ExpirationAndRefreshNeedAMajority(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.mustDo("a", "POST", "/databases/shop/admin/expiration/config", `{"DeleteFrequencyInSec":1}`)
		c.mustDo("a", "POST", "/databases/shop/admin/refresh/config", `{"RefreshFrequencyInSec":1}`)
		due := time.Now().Add(3 * time.Second).UTC().Format(time.RFC3339)
		for _, name := range []string{"expires", "refresh"} {
			c.wantAcknowledged("a", putShopDoc+name, fmt.Sprintf(`{"@metadata":{"@%s":%q}}`, name, due))
		}
		wantDates := func(want int, header ...string) {
			t.Helper()
			for _, host := range hosts {
				status, body := c.send(host, "GET /databases/shop/docs?id=expires&id=refresh", "", header...)
				if got := strings.Count(body, due); status != http.StatusOK || got != want {
					t.Errorf("%s returns %d %s, want %d documents with the date", host, status, body, want)
				}
			}
		}
		<-time.After(2 * time.Second)
		c.network.Cut("a")
		c.network.Cut("b")
		<-time.After(5 * time.Second)
		wantDates(2, "Rookery-Consistency", "stale")
		c.healAndSettle()
		<-time.After(20 * time.Second)
		wantDates(0)
	})
}

// The log drops a write set that A and B have. If A were then deleted at once, only B would have it.
func TestStrict_RemovedReplicaStaysUntilTwoOthersHaveItsWrites(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.isolate("c")
		c.wantAcknowledged("a", putShopDoc+"items/1", itemDoc)
		<-time.After(40 * time.Second)
		c.send("a", "DELETE /admin/databases", `{"DatabaseNames":["shop"],"FromNodes":["A"],"HardDelete":true}`)
		<-time.After(5 * time.Second)
		if !c.hasDatabaseFiles("a") {
			t.Fatal("A has deleted its replica, although only B has the write")
		}
		c.network.Cut("b")
		c.network.Heal("c")
		<-time.After(20 * time.Second)
		c.wantContains("c", "/databases/shop/docs?id=items/1", `"N":1,`)
		c.healAndSettle()
		if c.hasDatabaseFiles("a") {
			t.Error("A still has its replica, although B and C have the write")
		}
	})
}

// Each deletion saves the document's first revision, whose attachment the write set cannot hold.
func TestStrict_DeletesAttachmentsAboveTheLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("it writes 66 MiB to each node")
	}
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.wantAcknowledged("a", "POST /databases/shop/bulk_insert", bulkAttachments("items/", 33, 33))
		c.mustDo("a", "PUT", shopSettings, strictSettings)
		c.mustDo("a", "POST", "/databases/shop/admin/revisions/config", `{"Default":{}}`)
		c.healAndSettle()
		c.wantAcknowledged("a", "DELETE /databases/shop/docs?id=items/0", "")
		c.wantAcknowledged("a", "DELETE /databases/shop/attachments?id=items/1&name=a", "")
		for i := range 2 {
			c.wantContains("b", fmt.Sprint("/databases/shop/revisions?id=items/", i), fmt.Sprint(`"Size":`, 33<<20))
		}
		c.healAndSettle()
		c.wantContains("b", "/databases/shop/stats", `"CountOfUniqueAttachments":2`)
	})
}

func TestStrict_ReplicaThatLacksWritesIsReportedAsIncomplete(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.isolate("c")
		c.wantAcknowledged("a", putShopDoc+"items/1", itemDoc)
		<-time.After(40 * time.Second)
		c.nodes["a"].stop()
		c.nodes["b"].stop()
		must(t, c.nodes["b"].disk.Rename("data/Databases", "data/Lost"))
		c.network.Heal("c")
		c.restartAndHeal("b")
		countIncomplete := func() int {
			<-time.After(10 * time.Second)
			return strings.Count(c.mustDo("b", "GET", "/admin/cluster/status", ""), `"Kind":"Incomplete"`)
		}
		if got := countIncomplete(); got != 2 {
			t.Errorf("%d replicas are incomplete, want B and C", got)
		}
		c.wantError("c", "GET /databases/shop/healthcheck", "", http.StatusServiceUnavailable, "earlier writes")

		c.restartAndHeal("a")
		if got := countIncomplete(); got != 0 {
			t.Errorf("%d replicas are incomplete after A has returned, want none", got)
		}
		c.wantContains("c", "/databases/shop/docs?id=items/1", `"N":1,`)
	})
}

// The log accepts a write of A, but drops it before A learns of that. Only relaying can return the
// write, and the leader always has newer writes of the other follower to relay.
func TestStrict_ReplicaRecoversItsOwnWriteUnderLoad(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.wantAcknowledged("a", putShopDoc+"items/0", itemDoc)
		c.network.CutLink("b", "a")
		c.network.CutLink("c", "a")
		c.send("a", putShopDoc+"items/1", itemDoc)
		c.network.Cut("a")
		<-time.After(35 * time.Second) // too short for a mentor, which would hold nothing back
		c.wantContains("b", "/databases/shop/docs?id=items/1", `"N":1,`)

		follower := "b"
		if strings.Contains(c.mustDo("b", "GET", "/admin/cluster/log", ""), `"Role":"Leader"`) {
			follower = "c"
		}
		var writer sync.WaitGroup
		defer writer.Wait()
		writer.Go(func() {
			for i := range 800 {
				c.send(follower, fmt.Sprint(putShopDoc, "load/", i), itemDoc)
				<-time.After(23 * time.Millisecond)
			}
		})
		<-time.After(time.Second)
		c.network.HealAll()
		c.network.CutLink(follower, "a")
		<-time.After(10 * time.Second)
		c.wantContains("a", "/databases/shop/docs?id=items/1", `"N":1,`)
	})
}
