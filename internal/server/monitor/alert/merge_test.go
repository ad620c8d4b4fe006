package alert_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

func TestMerge_ListsFaultsOnceAndCausesFirst(t *testing.T) {
	// A report is "reporter:name:database:subject". In want, ">" marks an effect.
	f := func(reports, want string) {
		t.Helper()
		var alerts []alert.Alert
		for report := range strings.FieldsSeq(reports) {
			parts := strings.Split(report+"::", ":")
			rule, _ := alert.Lookup(alert.Name(parts[1]))
			finding := alert.Finding{Name: alert.Name(parts[1]), Severity: rule.Severity, Database: parts[2], Subject: parts[3]}
			alerts = append(alerts, alert.New(parts[0], finding))
		}
		for range 2 {
			var words []string
			var root string
			for _, a := range alert.Merge(alerts) {
				switch a.CausedBy {
				case "":
					root = a.ID
				case root:
					words = append(words, ">")
				}
				words = append(words, strings.Join(a.ReportedBy, "")+":"+string(a.Name))
			}
			if got := strings.Join(words, " "); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			slices.Reverse(alerts)
		}
	}
	f("C:ReplicaMissing:Shop A:ReplicaMissing:Shop C:NodeDown::B A:NodeDown::B", "AC:NodeDown > AC:ReplicaMissing")
	f("A:NodeDown::B A:NodeDown::C A:NoMajority", "A:NoMajority > A:NodeDown > A:NodeDown")
	f("A:ReplicationStuck:Shop:B B:DiskLow B:DiskFull:Shop C:DiskLow", "B:DiskFull > B:DiskLow > A:ReplicationStuck C:DiskLow")
	f("A:ReplicationStuck:Logs:B B:DatabaseFailed:Shop", "B:DatabaseFailed A:ReplicationStuck")
	f("A:LinkDown::B B:ReplicationStuck:Shop:A C:ReplicationStuck:Shop:A", "A:LinkDown > B:ReplicationStuck C:ReplicationStuck")
	f("A:LinkDown::B B:NoMajority B:TaskFailing:Shop:x", "A:LinkDown > B:NoMajority > B:TaskFailing")
	f("A:LinkDown::B C:NoMajority", "C:NoMajority A:LinkDown")
	f("A:LinkDown::B A:NoMajority A:NodeDown::C", "A:NoMajority > A:NodeDown A:LinkDown")
	f("A:TaskFailing:Shop:x A:TaskBehind:Shop:x B:TaskBehind:Shop:y", "A:TaskFailing > A:TaskBehind B:TaskBehind")
	f("A:DiskHangs B:IndexStale:Shop:x B:TaskFailing:Shop:x", "A:DiskHangs B:IndexStale B:TaskFailing")
	f("A:LowMemory A:MemoryGrowing A:CrashLoop", "A:MemoryGrowing > A:LowMemory > A:CrashLoop")
	f("A:NodeDown::C A:BackupFailed:Shop:NotRunning B:BackupFailed:Shop:Failed", "A:NodeDown > A:BackupFailed B:BackupFailed")
	f("A:NodeDown::C A:NodeRefused::join", "A:NodeRefused > A:NodeDown")
	f("A:Newer A:LargeResult:Shop A:DiskLow B:BackupFailed:Shop", "B:BackupFailed A:DiskLow A:LargeResult A:Newer")
}

func TestNew_PutsNamesIntoTheCure(t *testing.T) {
	for want, f := range map[string]alert.Finding{
		"`rookery node replace URL B`":               {Name: alert.NodeDown, Subject: "B"},
		"`rookery index resume URL/Shop 'Auto/(x)'`": {Name: alert.IndexStale, Database: "Shop", Subject: "Auto/(x)"},
	} {
		if got := alert.New("A", f).Cure; !strings.Contains(got, want) {
			t.Errorf("got %q, want it to contain %q", got, want)
		}
	}
}
