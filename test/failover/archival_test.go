package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

const (
	dueNote       = `{"N":1,"@metadata":{"@collection":"Notes","@archive-at":"1999-01-01T00:00:00Z"}}`
	plainNote     = `{"N":1,"@metadata":{"@collection":"Notes"}}`
	unarchiveNote = `{"Patch":{"Script":"archived.unarchive(this)"}}`
	clusterPut    = "POST /databases/shop/bulk_docs?disableAtomicDocumentWrites=true"
	clusterNote   = `{"TransactionMode":"ClusterWide","Commands":[{"Id":"old","Type":"PUT","Document":` + plainNote + `}]}`
)

// archiveNote stores the note "old", and waits until the task has archived it.
func (c *testCluster) archiveNote() {
	c.t.Helper()
	c.wantAcknowledged("a", putShopDoc+"old", dueNote)
	c.mustDo("a", "POST", "/databases/shop/admin/data-archival/config", `{"ArchiveFrequencyInSec":1}`)
	c.wantArchived(true)
}

func (c *testCluster) wantArchived(want bool) {
	c.t.Helper()
	c.healAndSettle()
	for _, host := range hosts {
		got := c.mustDo(host, "GET", "/databases/shop/docs?id=old", "")
		if strings.Contains(got, `"@archived":true`) != want || strings.Contains(got, "Archived") != want || strings.Contains(got, "@archive-at") {
			c.t.Errorf("%s has %s, want archived = %t", host, got, want)
		}
	}
}

// wantResults checks the sorted IDs of the documents that a route of the database returns.
func (c *testCluster) wantResults(path, body, want string) {
	c.t.Helper()
	var response struct {
		Results []struct {
			Metadata map[string]any `json:"@metadata"`
		}
	}
	must(c.t, json.Unmarshal([]byte(c.mustDo("b", "POST", "/databases/shop"+path, body)), &response))
	var ids []string
	for _, result := range response.Results {
		ids = append(ids, fmt.Sprint(result.Metadata["@id"]))
	}
	if slices.Sort(ids); strings.Join(ids, " ") != want {
		c.t.Errorf("%s %s returns %v, want [%s]", path, body, ids, want)
	}
}

func TestArchival_HidesDocumentsFromIndexesAndSubscriptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		const query = `{"Query":"from %s where N = 1","WaitForNonStaleResults":true}`
		c.wantAcknowledged("b", putShopDoc+"new", plainNote)
		c.wantAcknowledged("b", putShopDoc+"old", plainNote)
		c.wantResults("/queries", fmt.Sprintf(query, "Notes"), "new old")
		c.healAndSettle()
		c.archiveNote()
		c.wantResults("/queries", fmt.Sprintf(query, "Notes"), "new")
		c.wantResults("/queries", `{"Query":"from Notes"}`, "new old")
		for behavior, want := range map[string]string{"ExcludeArchived": "new", "IncludeArchived": "new old", "ArchivedOnly": "old"} {
			property := `"ArchivedDataProcessingBehavior":"` + behavior + `"`
			c.mustDo("b", "PUT", "/databases/shop/admin/indexes",
				`{"Indexes":[{"Name":"`+behavior+`","Maps":["from d in docs.Notes select new { d.N }"],`+property+`}]}`)
			c.wantResults("/queries", fmt.Sprintf(query, "index "+behavior), want)
			c.wantResults("/subscriptions/try?pageSize=9", `{"Query":"from Notes",`+property+`}`, want)
		}
		c.wantAcknowledged("b", "PATCH /databases/shop/docs?id=old", unarchiveNote)
		c.wantResults("/queries", fmt.Sprintf(query, "Notes"), "new old")
		c.wantResults("/queries", fmt.Sprintf(query, "index ArchivedOnly"), "")
	})
}

func TestArchival_SurvivesOverwritesDumpsAndBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.archiveNote()
		c.wantAcknowledged("b", putShopDoc+"old", plainNote)
		c.wantAcknowledged("b", clusterPut, clusterNote)
		c.wantArchived(true)

		dump := c.mustDo("a", "GET", "/databases/shop/smuggler/export?compression=none", "")
		c.wantAcknowledged("a", "POST /databases/shop/admin/backup", `{"BackupType":"Snapshot","LocalSettings":{"FolderPath":"/backups"}}`)
		c.wantAcknowledged("a", "DELETE /databases/shop/docs?id=old", "")
		c.wantAcknowledged("a", putShopDoc+"old", `{"@metadata":{"@collection":"Notes","@archived":true,"@flags":"Archived"}}`)
		c.wantArchived(false)
		c.wantAcknowledged("a", "POST /databases/shop/smuggler/import", dump)
		c.wantArchived(true)

		// A restore is also exempt from the schema.
		c.wantAcknowledged("a", "DELETE /databases/shop/docs?id=old", "")
		c.rejectAllNotes()
		c.wantAcknowledged("a", "POST /admin/restore/documents", `{"BackupLocation":"/backups","Into":"shop","Ids":["old"]}`)
		c.wantArchived(true)
	})
}

func (c *testCluster) rejectAllNotes() {
	c.mustDo("a", "POST", "/databases/shop/admin/schema-validation/config", `{"ValidatorsPerCollection":{"Notes":{"Schema":"false"}}}`)
}

func TestStrict_ClusterTransactionSeesLatestFlagAndSchema(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.archiveNote()
		c.wantAcknowledged("a", "PATCH /databases/shop/docs?id=old", unarchiveNote)
		c.wantAcknowledged("c", clusterPut, clusterNote)
		c.wantArchived(false)

		c.rejectAllNotes()
		if status, body := c.send("c", clusterPut, clusterNote); status != http.StatusBadRequest {
			t.Errorf("got %d %s, want a violation", status, body)
		}
	})
}

func TestStrict_ClusterTransactionKeepsConcurrentUnarchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		for _, host := range hosts {
			c.archiveNote()
			var clients sync.WaitGroup
			for _, writer := range hosts {
				clients.Go(func() {
					for range 3 {
						c.wantAcknowledged(writer, clusterPut, clusterNote)
					}
				})
			}
			c.wantAcknowledged(host, "PATCH /databases/shop/docs?id=old", unarchiveNote)
			clients.Wait()
			c.wantArchived(false)
		}
	})
}

func TestArchival_CompressesDocumentsOnEachReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		note := `{"Text":"` + strings.Repeat("old news ", 80) + `",` + dueNote[1:]
		c.wantAcknowledged("a", "POST /databases/shop/smuggler/import?format=lines", strings.Repeat(note+"\n", 300))
		wantCompressed := func(want bool) {
			t.Helper()
			for _, host := range hosts {
				var stats struct {
					Collections map[string]struct{ DocumentsSize, DocumentsSizeBeforeCompression struct{ SizeInBytes int } }
				}
				must(t, json.Unmarshal([]byte(c.mustDo(host, "GET", "/databases/shop/collections/stats/detailed", "")), &stats))
				if s := stats.Collections["Notes"]; (2*s.DocumentsSize.SizeInBytes < s.DocumentsSizeBeforeCompression.SizeInBytes) != want {
					t.Errorf("%s has %+v, want compressed = %t", host, s, want)
				}
			}
		}
		wantCompressed(false)
		c.archiveNote()
		wantCompressed(true)
	})
}
