package doctor_test

import (
	"archive/zip"
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/doctor"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// sample is a snapshot of node A at some second of a test.
type sample struct {
	*metrics.Snapshot
	second float64
}

func (s sample) set(name metrics.Name, value float64, values ...string) sample {
	var labels metrics.Labels
	copy(labels[:], values)
	s.AddValue(name, labels, value)
	return s
}

// encode returns a history of 61 samples that are step seconds apart.
func encode(t *testing.T, from, step int64, fill func(sample)) string {
	t.Helper()
	h := &metrics.History{}
	for second := from; second <= from+60*step; second += step {
		s := sample{&metrics.Snapshot{At: time.Unix(1e9+second, 0)}, float64(second)}
		fill(s.set(metrics.BuildInfo, 1, "test", "A"))
		h = h.Record(s.Snapshot)
	}
	data, err := metrics.AppendHistory(nil, h, metrics.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func readPackage(files map[string]string) (*doctor.Evidence, error) {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	for name, content := range files {
		w, _ := archive.CreateHeader(&zip.FileHeader{Name: name})
		_, _ = w.Write([]byte(content))
	}
	_ = archive.Close()
	return doctor.ReadPackage(bytes.NewReader(b.Bytes()), int64(b.Len()))
}

// wantFindings checks the names of the findings. An effect starts with ">", and a past finding ends
// with "-".
func wantFindings(t *testing.T, files map[string]string, window time.Duration, want string) doctor.Report {
	t.Helper()
	evidence, err := readPackage(files)
	if err != nil {
		t.Fatal(err)
	}
	report := doctor.Diagnose(evidence, window)
	var names []string
	for _, f := range report.Findings {
		name := strings.Fields(f.String())[1]
		if strings.HasPrefix(f.String(), "  ") {
			name = ">" + name
		}
		if strings.Contains(f.String(), " until=") {
			name += "-"
		}
		names = append(names, name)
	}
	if got := strings.Join(names, " "); got != want {
		t.Errorf("findings = %q, want %q", got, want)
	}
	return report
}

// The packages have only measurements, and no alerts that the node had raised.
func TestDiagnose_NamesEachFaultFirst(t *testing.T) {
	f := func(want string, fill func(sample)) {
		t.Helper()
		wantFindings(t, map[string]string{"nodes/A/metrics.bin": encode(t, 0, 30, fill)}, 0, want)
	}
	stuck := func(s sample) sample {
		return s.set(metrics.ReplicationLagItems, 9, "db", "B").set(metrics.ReplicationPosition, 1, "db", "B")
	}
	missing := func(s sample) sample {
		return s.set(metrics.DatabaseMembers, 2, "db").set(metrics.DatabaseReplicationFactor, 3, "db")
	}
	stale := func(s sample) sample {
		return s.set(metrics.IndexLagSeconds, 9, "db", "x").set(metrics.IndexPosition, 1, "db", "x")
	}
	lowDisk := func(s sample) sample { return s.set(metrics.DiskFreeBytes, 5).set(metrics.DiskSizeBytes, 100) }
	behind := func(s sample) sample { return s.set(metrics.TaskLagItems, 9, "db", "Subscription", "x") }
	var journal measure.Histogram

	f("", func(s sample) { s.set(metrics.PeerUp, 1, "B") })
	f("NodeDown", func(s sample) { s.set(metrics.PeerUp, 0, "B") })
	f("NoMajority >NodeDown", func(s sample) { s.set(metrics.PeerUp, 0, "B").set(metrics.ClusterHasLeader, 0) })
	f("LinkDown >ReplicationStuck", func(s sample) { stuck(s).set(metrics.PeerUp, 1, "B").set(metrics.PeerLinkUp, 0, "B") })
	f("LeaderUnstable", func(s sample) { s.set(metrics.ClusterLeaderChangesTotal, s.second) })
	f("CrashLoop", func(s sample) { s.set(metrics.RecentUncleanStarts, 3) })
	f("ClockSkew", func(s sample) { s.set(metrics.PeerClockOffsetSeconds, 10, "B") })
	f("SettingsDiffer", func(s sample) { s.set(metrics.ClusterSettingsDiffering, 1) })
	f("DiskLow", func(s sample) { lowDisk(s) })
	f("DiskFull >DiskLow", func(s sample) { lowDisk(s).set(metrics.DatabaseDiskFull, 1, "db") })
	f("DiskSlow", func(s sample) {
		journal.Observe(300 * time.Millisecond)
		s.AddHistogram(metrics.DiskDurationSeconds, metrics.Labels{"journal"}, new(journal.Distribution()))
	})
	f("DiskHangs >IndexStale", func(s sample) { stale(s).set(metrics.DiskOldestWriteSeconds, s.second) })
	f("LowMemory", func(s sample) { s.set(metrics.MemoryLow, 1) })
	f("MemoryGrowing", func(s sample) { s.set(metrics.MemoryBytes, (100+s.second)*1e6, "heap") })
	f("FilesLow", func(s sample) { s.set(metrics.OpenFilesRatio, 0.9) })
	f("CpuSaturated >IndexStale", func(s sample) { stale(s).set(metrics.CPUUsedRatio, 1) })
	f("DatabaseFailed >ReplicaMissing", func(s sample) { missing(s).set(metrics.DatabaseUp, 0, "db") })
	f("DataDamaged >DatabaseFailed", func(s sample) {
		s.set(metrics.DatabaseUp, 0, "db").set(metrics.DatabaseChecksumFailuresTotal, 1, "db")
	})
	f("ReplicaMissing", func(s sample) { missing(s) })
	f("NodeDown >ReplicaMissing", func(s sample) { missing(s).set(metrics.PeerUp, 0, "B") })
	f("ReplicationStuck", func(s sample) { stuck(s) })
	f("IndexErrors", func(s sample) { s.set(metrics.IndexErrorsTotal, s.second, "db", "x") })
	f("IndexStale", func(s sample) { stale(s) })
	f("TaskFailing >TaskBehind", func(s sample) { behind(s).set(metrics.TaskState, 1, "db", "Subscription", "x", "Failing") })
	f("TaskBehind", func(s sample) { behind(s) })
	f("DeadLetters", func(s sample) { s.set(metrics.TaskDeadLetters, 1, "db", "Subscription", "x") })
	f("BackupFailed", func(s sample) { s.set(metrics.BackupWarning, 1, "db", "Failed") })
	f("CertificateExpiring", func(s sample) { s.set(metrics.CertificateExpiry, 1e9+3*86400, "server") })
}

func TestDiagnose_ListsPastFaultsAfterCurrentOnes(t *testing.T) {
	fill := func(s sample) {
		s.set(metrics.DiskOldestWriteSeconds, 9*metrics.Bool(s.second < 100))
		s.set(metrics.MemoryLow, metrics.Bool(s.second > 200 && s.second < 700)) // spans both records and both files
		s.set(metrics.PeerUp, metrics.Bool(s.second < 750), "B")
	}
	files := map[string]string{
		"metrics-saved.bin": encode(t, 0, 5, fill) + encode(t, 305, 5, fill),
		"metrics.bin":       encode(t, 500, 5, fill),
	}
	wantFindings(t, files, 0, "NodeDown LowMemory- DiskHangs-")
	wantFindings(t, files, 5*time.Minute, "NodeDown LowMemory-")
}

func TestDiagnose_HonorsRecordedAlertsAndHolds(t *testing.T) {
	history := encode(t, 0, 1, func(s sample) {
		s.set(metrics.MemoryLow, 1).set(metrics.AlertHoldSeconds, 600, "LowMemory")
		s.set(metrics.AlertActive, 1, "CpuSaturated", "warning")
		if s.second < 59 {
			s.set(metrics.AlertActive, 1, "FromNewerVersion", "warning")
		}
	})
	wantFindings(t, map[string]string{"metrics.bin": history}, 0, "CpuSaturated FromNewerVersion-")
}

func TestReadPackage_ToleratesMissingAndDamagedNodes(t *testing.T) {
	history := encode(t, 0, 1, func(sample) {})
	files := map[string]string{
		"nodes/A/metrics.bin": history,
		"nodes/A/alerts.json": `{"Results":[{"Name":"DiskFull","Severity":"critical","ReportedBy":["B"],"Text":"\u001b[2J\n"}]}`,
		"nodes/B/error.txt":   "error: no response",
		"nodes/C/metrics.bin": history[:20],
	}
	report := wantFindings(t, files, 0, "DiskFull")
	if line := report.Findings[0].String(); len(report.Notes) != 2 || strings.ContainsAny(line, "\x1b\n") {
		t.Errorf("notes %q and line %q, want two notes and no control characters", report.Notes, line)
	}
	delete(files, "nodes/A/metrics.bin")
	if _, err := readPackage(files); err == nil {
		t.Error("a package without metrics was accepted")
	}
}

func TestReadDataDir_FindsCrashLoopWithoutMetrics(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	if _, err := doctor.ReadDataDir(disk, "."); err == nil {
		t.Error("an empty directory was accepted")
	}
	events := eventlog.Open(eventlog.Options{FS: disk, Path: "events", Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
	for range 3 {
		events.Add(eventlog.Event{Kind: eventlog.NodeEvent, Severity: eventlog.Warning, Node: "A", Text: "Node A started"})
	}
	events.Close()
	evidence, err := doctor.ReadDataDir(disk, ".")
	if err != nil {
		t.Fatal(err)
	}
	if got := doctor.Diagnose(evidence, 0).Findings; len(got) != 1 || got[0].Name != alert.CrashLoop {
		t.Errorf("findings = %v, want CrashLoop", got)
	}
}
