package failover_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/storage"
)

// diskTraits holds what a real disk reports, and memfs does not.
type diskTraits struct {
	freeBytes atomic.Int64 // 0 if unknown
	copies    atomic.Int64 // how often the files were copied
}

type diskWithTraits struct {
	vfs.FS
	*diskTraits
}

func (d diskWithTraits) FreeBytes(string) (int64, bool) {
	return d.freeBytes.Load(), d.freeBytes.Load() > 0
}

func (d diskWithTraits) Stat(name string) (vfs.Info, error) {
	info, err := d.FS.Stat(name)
	info.Origin = fmt.Sprint(d.copies.Load())
	return info, err
}

func noise(seed byte, size int) string {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return string(data)
}

func (c *testCluster) wantAttachment(host, query, want string) {
	c.t.Helper()
	if status, got := c.request(host, "GET", depot+"/attachments?"+query, ""); got != want {
		c.t.Errorf("attachment %s on node %s: got %d and %d bytes %.300q, want %d bytes", query, host, status, len(got), got, len(want))
	}
}

func (c *testCluster) wantUploads(host string, want int64) {
	c.t.Helper()
	db := c.depotOn(host)
	must(c.t, db.View(func(tx *storage.ReadTx) error {
		if got := db.Store().Blobs().Stats(tx).Unreferenced; got != want {
			c.t.Errorf("node %s has %d uploads, want %d", host, got, want)
		}
		return nil
	}))
}

func TestStrictAttachment_TravelsBesideLog(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, strictMode, "a", "b")
		content := noise(1, 33<<20)
		c.mustDo("a", "PUT", depot+"/docs?id=d", `{}`)
		c.mustDo("a", "PUT", depot+"/attachments?id=d&name=f", content)
		c.mustDo("b", "POST", depot+"/bulk_docs",
			`{"Commands":[{"Type":"AttachmentCOPY","Id":"d","Name":"f","DestinationId":"d","DestinationName":"g"}]}`)
		c.wantAttachment("b", "id=d&name=f", content)
		c.wantAttachment("a", "id=d&name=g", content)
		if got := c.nodes["c"].Cluster().Env().UsedBytes(); got > 2<<20 {
			t.Errorf("the log of a node without a replica takes %d bytes", got)
		}
		c.request("a", "PUT", depot+"/attachments?id=missing&name=f", content[:3<<20])
		<-time.After(time.Second)
		c.wantUploads("a", 0)
		c.wantUploads("b", 0)

		// Without a majority of the replicas, the log carries the content.
		c.isolate("b")
		c.mustDo("a", "PUT", depot+"/attachments?id=d&name=h", content[:3<<20])
		c.nodes["a"].stop()
		c.healAndSettle()
		c.wantAttachment("b", "id=d&name=h", content[:3<<20])
	})
}

func TestStrictAttachment_SurvivesLossOfItsWriter(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, strictMode+encrypted, hosts...)
		content := noise(1, 3<<20)
		c.mustDo("a", "PUT", depot+"/docs?id=d", `{}`)
		c.nodes["c"].stop()
		<-time.After(5 * time.Second)
		// B fails after it has stored the content, and before it can apply the write set.
		b, done := c.depotOn("b"), make(chan struct{})
		appended := c.nodes["b"].Cluster().StrictLogChanged(b.GroupID())
		c.nodes["b"].faultyFS.Fail(func(op errorfs.Op) error {
			select {
			case <-done:
			case <-appended:
				if strings.Contains(op.Name, "depot") && op.HasKind(errorfs.WriteAt) {
					return vfs.ErrNoSpace
				}
			default:
			}
			return nil
		})
		c.mustDo("a", "PUT", depot+"/attachments?id=d&name=f", content)
		c.nodes["a"].stop()
		<-time.After(time.Second)
		c.wantUploads("b", 1)
		close(done)
		c.restartOn("b", c.nodes["b"].disk)
		c.start("c")
		<-time.After(30 * time.Second)
		for _, host := range []string{"b", "c"} {
			c.wantAttachment(host, "id=d&name=f", content)
			c.wantUploads(host, 0)
		}
	})
}

func TestBacklog_StopsOnlyItsDatabase(t *testing.T) {
	tiertest.Medium(t)
	body := `{"TransactionMode":"ClusterWide","Commands":[{"Type":"PUT","Id":"d%d","Document":{"Text":"` +
		base64.StdEncoding.EncodeToString([]byte(noise(1, 768<<10))) + `"}}]}`
	f := func(name, mode string, members []string, wantRefusal bool) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newDepot(t, mode, members...)
				c.nodes["c"].traits.freeBytes.Store(20 << 20)
				c.isolate("b")
				status, text := http.StatusCreated, ""
				for i := 0; i < 12 && status == http.StatusCreated; i++ {
					status, text = c.request("a", "POST", depot+"/bulk_docs", fmt.Sprintf(body, i))
					<-time.After(200 * time.Millisecond)
				}
				if wantRefusal != (status == http.StatusServiceUnavailable) || wantRefusal != strings.Contains(text, "8 MiB on node C") {
					t.Errorf("the last write got %d %.300s", status, text)
				}
				c.mustDo("a", "POST", "/databases/shop/bulk_docs", fmt.Sprintf(body, 0))
				c.healAndSettle()
				c.mustDo("a", "POST", depot+"/bulk_docs", fmt.Sprintf(body, 99))
			})
		})
	}
	f("strict without a majority of replicas", strictMode, hosts[:2], true)
	f("strict with a majority", strictMode, hosts, false)
	f("available", "", hosts[:2], true)
}

func TestStrictRestore_IsPrefixOfLog(t *testing.T) {
	tiertest.Medium(t)
	// After the longer absence, the log has dropped the write sets.
	for _, absence := range []time.Duration{22 * time.Second, 50 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			c := newDepot(t, strictMode, hosts...)
			transfer := func(from, to string, n int) {
				c.mustDo("a", "POST", depot+"/bulk_docs", fmt.Sprintf(`{"Commands":[{"Type":"PUT","Id":%q,"Document":{"N":%d}},`+
					`{"Type":"PUT","Id":%q,"Document":{"N":%[2]d}}]}`, from, n, to))
			}
			transfer("n/1", "n/2", 50)
			c.mustDo("a", "POST", depot+"/admin/periodic-backup", `{"Name":"log","BackupType":"Snapshot","Continuous":true,"SkipDrill":true,
				"FullBackupFrequency":"0 2 * * *","LocalSettings":{"FolderPath":"/backups"},"MentorNode":"C","PinToMentorNode":true}`)
			<-time.After(20 * time.Second)
			c.network.Cut("c")
			transfer("n/1", "n/3", 25)
			for i := range 3 {
				c.mustDo("a", "PUT", fmt.Sprint(depot, "/docs?id=filler", i), `{"Text":"`+strings.Repeat("x", 1<<20)+`"}`)
			}
			transfer("n/3", "n/2", 25)
			<-time.After(absence)
			away := time.Now().Add(-time.Second)
			c.healAndSettle()
			<-time.After(30 * time.Second)

			count := 0
			var state struct{ Result struct{ Transaction int } }
			restore := func(point string) string {
				count++
				status, text := c.request("c", "POST", "/admin/restore/database",
					fmt.Sprintf(`{"DatabaseName":"r%d","BackupLocation":"/backups"%s}`, count, point))
				if status != http.StatusOK {
					return "refused"
				}
				must(t, json.Unmarshal([]byte(text), &state))
				var page struct{ Results []struct{ N int } }
				must(t, json.Unmarshal([]byte(c.mustDo("c", "GET", fmt.Sprint("/databases/r", count, "/docs?startsWith=n/"), "")), &page))
				return fmt.Sprint(page.Results)
			}
			if got := restore(`,"PointInTime":"` + away.Format(time.RFC3339Nano) + `"`); got != "refused" {
				t.Errorf("a restore to the time of the absence has %s", got)
			}
			if got := restore(""); got != "[{25} {25} {25}]" {
				t.Fatalf("the newest restore point has %s", got)
			}
			for tx := state.Result.Transaction - 1; tx > 0; tx-- {
				got := restore(fmt.Sprint(`,"Transaction":`, tx))
				if got == "[{50} {50}]" {
					return
				}
				if got != "refused" && got != "[{25} {25} {25}]" {
					t.Errorf("transaction %d has %s", tx, got)
				}
			}
			t.Error("no point before the absence can be restored")
		})
	}
}

func TestCopiedFiles_DoNotVoteBeforeCatchingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		restartOnCopy := func(hosts ...string) {
			for _, host := range hosts {
				c.nodes[host].stop()
				c.nodes[host].traits.copies.Add(1)
			}
			for _, host := range hosts {
				c.start(host)
			}
			<-time.After(30 * time.Second)
		}
		c.nodes["c"].stop()
		c.network.Cut("a")
		restartOnCopy("b")
		c.start("c")
		if c.propose("c", 30*time.Second) == nil {
			t.Error("a node with copied files has helped to elect a leader")
		}
		<-time.After(30 * time.Second)
		c.wantText("c", "/admin/cluster/status", "delete System/origin")
		c.healAndSettle()
		c.isolate("a")
		must(t, c.propose("c", 5*time.Second))

		c.healAndSettle()
		restartOnCopy(hosts...)
		must(t, c.propose("c", 5*time.Second))
	})
}

func TestDamage_HealsInIdleDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", hosts...)
		c.mustDo("a", "PUT", depot+"/docs?id=d", `{"Text":"the text"}`)
		c.healAndSettle()
		c.restartOn("b", c.nodes["b"].disk)
		c.flip("b", depotFile, "the text")
		c.request("b", "POST", "/admin/scrub", "")
		<-time.After(30 * time.Second)
		c.wantText("b", depot+"/docs?id=d", "the text")
	})
}
