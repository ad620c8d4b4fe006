package failover_test

import (
	"archive/zip"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/monitor/doctor"
)

func TestClusterPackage_WorksWithoutOtherNodes(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(withFixedElectionTimeouts(t), func(t *testing.T) {
		c := newCluster(t)
		check := func(wantFault string, wantFiles ...string) {
			t.Helper()
			<-time.After(20 * time.Second)
			start := time.Now()
			body := strings.NewReader(c.mustDo("a", "GET", "/admin/debug/cluster-info-package", ""))
			if took := time.Since(start); took > 10*time.Second {
				t.Errorf("the package took %v", took)
			}
			archive, err := zip.NewReader(body, body.Size())
			must(t, err)
			for _, name := range wantFiles {
				if text, err := fs.ReadFile(archive, "nodes/"+name); err != nil || !strings.HasPrefix(string(text), "{") {
					t.Errorf("%s = %q, %v, want JSON", name, text, err)
				}
			}
			evidence, err := doctor.ReadPackage(body, body.Size())
			must(t, err)
			report, got := doctor.Diagnose(evidence, 0), ""
			if report.Warnings() > 0 {
				got = string(report.Findings[0].Name)
			}
			if got != wantFault {
				t.Errorf("findings = %v, want %q first", report.Findings, wantFault)
			}
		}
		check("", "A/events.json", "B/cluster-status.json", "C/databases/shop/replication.json")
		c.network.Cut("c")
		check("NodeDown", "B/databases/shop/tasks.json", "C/last-gossip.json")
		c.nodes["b"].stop()
		check("NoMajority", "A/databases/shop/stats.json", "B/last-gossip.json")
	})
}
