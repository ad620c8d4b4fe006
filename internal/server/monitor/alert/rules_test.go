package alert_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

var epoch = time.Date(2030, 1, 2, 3, 0, 0, 0, time.UTC)

const (
	mib = 1 << 20
	gib = 1 << 30
	day = 24 * 60 * 60
)

// sample builds one snapshot.
type sample struct {
	metrics.Snapshot
	second float64 // since the current call of node.run began
}

// set adds or replaces a series.
func (s *sample) set(name metrics.Name, value float64, labels ...string) *metrics.Series {
	series := metrics.Series{Value: value}
	copy(series.Labels[:], labels)
	i := slices.IndexFunc(s.Series[name], func(x metrics.Series) bool { return x.Labels == series.Labels })
	if i < 0 {
		i = len(s.Series[name])
		s.Add(name, series)
	}
	s.Series[name][i] = series
	return &s.Series[name][i]
}

// journal sets the histogram of journal writes to n writes that each took d.
func (s *sample) journal(n float64, d time.Duration) {
	var h measure.Histogram
	for range int(n) {
		h.Observe(d)
	}
	s.set(metrics.DiskDurationSeconds, n, "journal").Distribution = new(h.Distribution())
}

// node feeds a Tracker with snapshots.
type node struct {
	alert.Tracker
	history         *metrics.History
	now             time.Time
	interval        time.Duration
	raised, cleared []alert.Alert
}

func newNode() *node { return &node{history: new(metrics.History), now: epoch, interval: time.Second} }

// run takes snapshots of a healthy node A for some seconds, and lets fault change each one.
func (n *node) run(seconds int, fault func(*sample)) {
	for start := n.now; n.now.Sub(start).Seconds() < float64(seconds); n.now = n.now.Add(n.interval) {
		s := &sample{At: n.now, second: n.now.Sub(start).Seconds()}
		s.set(metrics.BuildInfo, 1, "1.0", "A", "id")
		s.set(metrics.ClusterHasLeader, 1)
		s.set(metrics.PeerUp, 1, "B")
		s.set(metrics.PeerUp, 1, "C")
		s.set(metrics.DiskSizeBytes, 100*gib)
		s.set(metrics.DatabaseReplicationFactor, 3, "Shop")
		s.set(metrics.ReplicationPosition, 7, "Shop", "B")
		s.set(metrics.IndexPosition, 7, "Shop", "Orders")
		s.journal(0, 0)
		fault(s)
		n.history = n.history.Add(&s.Snapshot)
		raised, cleared := n.Step(n.history)
		n.raised = append(n.raised, raised...)
		n.cleared = append(n.cleared, cleared...)
	}
}

func healthy(*sample) {}

// series returns a fault that sets one series.
func series(name metrics.Name, value float64, note string, labels ...string) func(*sample) {
	return func(s *sample) { s.set(name, value, labels...).Note = note }
}

func all(faults ...func(*sample)) func(*sample) {
	return func(s *sample) {
		for _, fault := range faults {
			fault(s)
		}
	}
}

func unix(secondsAfterEpoch float64) float64 { return float64(epoch.Unix()) + secondsAfterEpoch }

func TestRules_RaiseOnceAfterTheHoldAndClear(t *testing.T) {
	tested := map[alert.Name]bool{alert.MemoryGrowing: true, alert.RequestsFailing: true} // they have their own tests
	f := func(name alert.Name, holdSeconds int, text string, faults ...func(*sample)) {
		tested[name] = true
		t.Run(string(name), func(t *testing.T) {
			n := newNode()
			n.run(1, healthy)
			n.run(holdSeconds+20, func(s *sample) {
				if got, want := len(n.raised) > 0, int(s.second) > holdSeconds; got != want {
					t.Fatalf("before second %v: raised = %v, want %v", s.second, got, want)
				}
				all(faults...)(s)
			})
			n.run(16, healthy)
			if len(n.raised) != 1 || len(n.cleared) != 1 || len(n.Active()) != 0 {
				t.Fatalf("raised %v and cleared %v, want one of each", n.raised, n.cleared)
			}
			if got := n.raised[0]; got.Name != name || got.Text != text {
				t.Errorf("got %s: %s\nwant %s: %s", got.Name, got.Text, name, text)
			}
		})
	}
	f(alert.NodeDown, 3, "Node B has been silent since 2030-01-02T03:00:00Z.",
		series(metrics.PeerUp, 0, "", "B"), series(metrics.PeerLinkUp, 0, "", "B"), series(metrics.PeerLastReport, unix(0), "", "B"),
		series(metrics.ReplicationLagItems, 5, "", "Shop", "B"))
	f(alert.NoMajority, 5, "Node A knows no leader, and cannot reach B and C.", func(s *sample) {
		s.set(metrics.ClusterHasLeader, 0)
		for _, peer := range []string{"B", "C"} {
			s.set(metrics.PeerLinkUp, 0, peer)
			s.set(metrics.PeerLastReport, unix(0), peer)
		}
	})
	f(alert.LinkDown, 5, "Node A cannot reach node B at b:38888, although B is running.",
		series(metrics.PeerLinkUp, 0, "b:38888", "B"))
	f(alert.LeaderUnstable, 0, "The leader changed 3 times in 5 minutes without a handover: B was silent.",
		series(metrics.ClusterLeaderChangesTotal, 3, "B was silent"))
	f(alert.DatabaseUnavailable, 5, "Database Shop is down.", series(metrics.DatabaseUnavailable, 1, "is down", "Shop"))
	f(alert.LogStuck, 10, "Node A does not follow the cluster's log: disk full.", series(metrics.ClusterLogStuck, 1, "disk full"))
	f(alert.ReplicaBehind, 60, "The replica of Shop on node A is behind: it is empty.",
		series(metrics.ReplicaState, 1, "it is empty", "Shop", "Behind"))
	f(alert.ReplicasDiffer, 0, "The replicas of Shop have 2 differences.", series(metrics.ReplicaDifferences, 2, "", "Shop"))
	f(alert.TelemetryFailing, 60, "Node A fails to export telemetry: 401.", series(metrics.TelemetryFailing, 1, "401"))
	f(alert.CredentialExpiring, 0, "Clients of node A use credentials that expire from 1970-01-01T00:00:01Z on: certificate app.",
		series(metrics.CredentialExpiry, 1, "certificate app"))
	f(alert.ItemQuarantined, 0, "Node A crashed repeatedly in index Logs of database Shop, and has set aside 1 item: logs/1.",
		series(metrics.QuarantinedItems, 1, "logs/1", "Shop", "index Logs"))
	f(alert.CrashLoop, 0, "Node A started 3 times in 15 minutes after a crash or a kill: it used 2 GiB.",
		series(metrics.RecentUncleanStarts, 3, ""), series(metrics.UncleanStartsTotal, 9, "it used 2 GiB"))
	f(alert.ClockSkew, 10, "The clock of node B is 10s ahead of the clock of node C.",
		series(metrics.PeerClockOffsetSeconds, 10, "", "B"), series(metrics.PeerClockOffsetSeconds, 0, "", "C"))
	f(alert.ClockSkew, 10, "The clock of node A is 10s behind the clock of node B.",
		series(metrics.PeerClockOffsetSeconds, 10, "", "B"), series(metrics.PeerClockOffsetSeconds, 10, "", "C"))
	f(alert.SettingsDiffer, 20, "The nodes differ in 1 setting: X is 1 on A and 2 on B.",
		series(metrics.ClusterSettingsDiffering, 1, "X is 1 on A and 2 on B."))
	f(alert.DiskLow, 5, "The disk of node A has 5.0 GiB of 100.0 GiB free (5%). Largest databases: Shop 80.0 GiB, Logs 1.0 MiB. "+
		"At the recent rate, the disk is full in 1h25m15s.",
		func(s *sample) { s.set(metrics.DiskFreeBytes, 5*gib-s.second*mib) },
		series(metrics.DatabaseSizeBytes, mib, "", "Logs", "data"), series(metrics.DatabaseSizeBytes, 80*gib, "", "Shop", "data"))
	f(alert.DiskFull, 0, "Database Shop on node A refuses writes because the disk is full: no space.",
		series(metrics.DatabaseDiskFull, 1, "no space", "Shop"))
	f(alert.DiskSlow, 14, "The median journal write on node A takes about 354ms.", // the hold starts with the sample's interval
		func(s *sample) { s.journal(2*s.second, 300*time.Millisecond) })
	f(alert.DiskHangs, 0, "A write on node A has not finished after 2.5s: journals/1.",
		series(metrics.DiskOldestWriteSeconds, 2.5, "journals/1"))
	f(alert.LowMemory, 5, "Node A has only 9.0 MiB of memory available, and holds 1.0 GiB: heap 1.0 GiB.",
		series(metrics.MemoryLow, 1, ""), series(metrics.MemoryAvailableBytes, 9*mib, ""), series(metrics.MemoryBytes, gib, "", "heap"))
	f(alert.FilesLow, 5, "Node A uses 85% of its file descriptors: 800 sockets.", series(metrics.OpenFilesRatio, 0.85, "800 sockets"))
	f(alert.CPUSaturated, 120, "Node A uses 99% of its processors: index X takes 85%.", func(s *sample) {
		s.set(metrics.CPUUsedRatio, 0.99).Note = "index X takes 85%"
		if s.second == 60 {
			s.set(metrics.CPUUsedRatio, 0.8)
		}
	})
	f(alert.DatabaseFailed, 2, "Database Shop has failed on node A: wrong key.", series(metrics.DatabaseUp, 0, "wrong\nkey", "Shop"))
	f(alert.DataDamaged, 0, "1 read of database Shop on node A found damaged data: data, page 9.",
		series(metrics.DatabaseChecksumFailuresTotal, 1, "data, page 9", "Shop"))
	f(alert.ReplicaMissing, 5, "Database Shop has 2 of 3 members: B is in rehab.",
		series(metrics.DatabaseMembers, 2, "B is in rehab", "Shop"))
	f(alert.ReplicationStuck, 15, "Replication of Shop from node A to node B is stuck with 5 changes to send: timeout.",
		series(metrics.ReplicationLagItems, 5, "", "Shop", "B"), series(metrics.ReplicationConnected, 0, "timeout", "Shop", "B"))
	f(alert.IndexErrors, 0, "Index Orders of database Shop had 4 errors in 5 minutes: TypeError.",
		series(metrics.IndexErrorsTotal, 4, "TypeError", "Shop", "Orders"))
	f(alert.IndexErrors, 0, "Index Orders of database Shop has stopped with an error: TypeError.",
		series(metrics.IndexErrorsTotal, 4, "TypeError", "Shop", "Orders"), series(metrics.IndexState, 1, "", "Shop", "Orders", "Error"))
	f(alert.IndexStale, 20, "Index Orders of database Shop on node A is paused, and has been behind for 30s.",
		series(metrics.IndexLagSeconds, 30, "", "Shop", "Orders"), series(metrics.IndexState, 1, "", "Shop", "Orders", "Paused"))
	f(alert.TaskFailing, 15, `The SqlEtl task "copy" of database Shop is failing: refused.`,
		series(metrics.TaskState, 1, "refused", "Shop", "SqlEtl", "copy", "Failing"))
	f(alert.TaskFailing, 15, `No node can run the SqlEtl task "copy" of database Shop.`,
		series(metrics.TaskState, 1, "", "Shop", "SqlEtl", "copy", "Stopped"))
	f(alert.TaskBehind, 300, `The Subscription task "mail" of database Shop makes no progress, with 12 changes waiting.`,
		series(metrics.TaskLagItems, 12, "", "Shop", "Subscription", "mail"))
	f(alert.DeadLetters, 0, `The Subscription task "mail" of database Shop has 2 dead letters.`,
		series(metrics.TaskDeadLetters, 2, "", "Shop", "Subscription", "mail"))
	f(alert.BackupFailed, 0, "The backups of database Shop have a problem (the last success was 1h0m1s ago): s3 refuses.",
		series(metrics.BackupWarning, 1, "s3 refuses", "Shop", "Failed"), series(metrics.BackupLastSuccess, unix(-3600), "", "Shop"),
		series(metrics.TaskState, 1, "", "Shop", "Backup", "nightly", "Failing"))
	f(alert.CertificateExpiring, 0, `The server certificate "db" expires in 3.0 days, at 2030-01-05T03:00:00Z.`,
		series(metrics.CertificateExpiry, unix(3*day), "db", "server"))
	f(alert.Conflicts, 60, "Database Shop has 2 documents with an unresolved conflict.", series(metrics.DatabaseConflicts, 2, "", "Shop"))
	f(alert.SpaceHeldBack, 60, "A reader of database Shop on node A holds back 300.0 MiB of the allowed 512.0 MiB: an export.",
		series(metrics.DatabaseHeldBackBytes, 300*mib, "an export", "Shop"), series(metrics.DatabaseHeldBackLimit, 512*mib, "", "Shop"))
	f(alert.AddressSpaceLow, 5, "Node A uses 90% of its address space.", series(metrics.AddressSpaceRatio, 0.9, ""))
	f(alert.AccessRefused, 0, "Node A refused 20 requests or logins in the last minute.", series(metrics.AuthRefusalsTotal, 20, ""))
	f(alert.NodeRefused, 5, "The cluster refuses node A: it is a copy.", series(metrics.NodeRefused, 1, "it is a copy"))
	f(alert.NodeRefused, 5, "Attempts to join the cluster keep failing: wrong token.", series(metrics.JoinRefused, 1, "wrong token"))
	f(alert.MemoryLockFailed, 0, "Node A failed 2 times to lock decrypted pages in memory, so they may be swapped to disk.",
		series(metrics.MemoryLockFailures, 2, ""))
	f(alert.UnsafeSetting, 0, "Node A runs with X: it loses data.", series(metrics.UnsafeSetting, 1, "it loses data", "X"))
	f(alert.NoBackup, 600, "Database Shop has documents, but no enabled backup task.",
		series(metrics.BackupRequired, 1, ""), series(metrics.BackupTasks, 0, "", "Shop"), series(metrics.DatabaseDocuments, 1, "", "Shop"))
	for _, rule := range alert.Rules() {
		if rule.Severity == alert.Hint {
			var hints alert.Hints
			hints.Record(rule.Name, "Shop", alert.Example{Key: "k", Text: "100% too much.", At: epoch})
			f(rule.Name, 0, "100% too much.", func(s *sample) { hints.AddTo(&s.Snapshot) })
		}
		if !tested[rule.Name] {
			t.Errorf("%s has no test", rule.Name)
		}
	}
}

func TestRules_RaiseNoFalseAlarms(t *testing.T) {
	f := func(name string, seconds int, faults ...func(*sample)) {
		t.Helper()
		n := newNode()
		n.run(seconds, all(faults...))
		if got := alert.HealthOf(n.raised); got.Status != "Ok" {
			t.Errorf("%s: raised %v", name, got.Alerts)
		}
	}
	f("a slow start", 12, series(metrics.PeerUp, 0, "", "B"), series(metrics.ClusterHasLeader, 0, ""))
	f("a joining node", 60, func(s *sample) {
		if s.second > 30 {
			s.set(metrics.PeerUp, metrics.Bool(s.second > 40), "D")
		}
	})
	f("short elections", 60, func(s *sample) { s.set(metrics.ClusterHasLeader, metrics.Bool(int(s.second)%10 < 6)) })
	f("the link to a node that has just stopped", 9,
		series(metrics.PeerLinkUp, 0, "", "B"), series(metrics.PeerLastReport, unix(0), "", "B"))
	f("a new replica", 30, series(metrics.DatabaseMembers, 2, "", "Shop"), series(metrics.DatabasePlannedAbsences, 1, "", "Shop"))
	f("backlogs that move", 320, func(s *sample) {
		position := float64(int(s.second) / 10)
		s.set(metrics.IndexLagSeconds, s.second, "Shop", "Orders")
		s.set(metrics.IndexPosition, position, "Shop", "Orders")
		s.set(metrics.ReplicationLagItems, 1e6, "Shop", "B")
		s.set(metrics.ReplicationPosition, position, "Shop", "B")
		s.set(metrics.TaskLagItems, 1e6, "Shop", "Subscription", "mail")
		s.set(metrics.TaskProcessedTotal, position, "Shop", "Subscription", "mail")
	})
	for _, state := range []string{"Disabled", "Pending"} {
		f("an index that is "+state, 30,
			series(metrics.IndexLagSeconds, 9, "", "Shop", "Orders"), series(metrics.IndexState, 1, "", "Shop", "Orders", state))
	}
	f("a paused task", 320, series(metrics.TaskLagItems, 9, "", "Shop", "Subscription", "mail"),
		series(metrics.TaskState, 1, "", "Shop", "Subscription", "mail", "Paused"))
	f("old errors", 10, series(metrics.IndexErrorsTotal, 9, "", "Shop", "Orders"), series(metrics.UncleanStartsTotal, 9, ""),
		series(metrics.ClusterLeaderChangesTotal, 9, ""), series(metrics.AuthRefusalsTotal, 99, ""))
	f("one slow write", 40, func(s *sample) { s.journal(min(s.second, 1), time.Second) })
	f("large writes", 40, func(s *sample) {
		s.journal(s.second, 200*time.Millisecond)
		s.set(metrics.DiskWrittenBytesTotal, s.second*16*mib, "journal")
	})
	f("a large disk", 10, series(metrics.DiskSizeBytes, 4000*gib, ""), series(metrics.DiskFreeBytes, 100*gib, ""))
	f("a short-lived certificate", 2,
		series(metrics.CertificateExpiry, unix(3*day), "", "server"), series(metrics.CertificateRenews, 1, "", "server"))
	f("tasks that wait on purpose", 320,
		series(metrics.TaskLagItems, 9, "", "Shop", "OlapEtl", "hourly"), series(metrics.TaskLagItems, 9, "", "Shop", "Replication", "delayed"))
	f("a filter that matches nothing", 320, series(metrics.TaskLagItems, 9, "", "Shop", "Subscription", "mail"),
		series(metrics.TaskLagSeconds, 0.5, "", "Shop", "Subscription", "mail"))
	f("no backup in development", 610, series(metrics.BackupRequired, 0, ""), series(metrics.BackupTasks, 0, "", "Shop"),
		series(metrics.DatabaseDocuments, 1, "", "Shop"), series(metrics.BackupWarning, 1, "", "Shop", "NoSchedule"))
}

func TestMemoryGrowing_NeedsSteadyGrowth(t *testing.T) {
	f := func(name, want string, mebibytes func(minute float64) float64) {
		t.Helper()
		n := newNode()
		n.interval = time.Minute
		n.run(3600, func(s *sample) {
			s.set(metrics.MemoryAvailableBytes, 4*gib)
			s.set(metrics.MemoryBytes, mebibytes(s.second/60)*mib, "heap").Note = "in main.leak"
		})
		var got string
		for _, a := range n.raised {
			got += a.Text
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	f("a leak", "The memory of node A grew from 100.0 MiB to 320.0 MiB in 30 minutes: in main.leak.",
		func(m float64) float64 { return 100 + 10*m })
	f("caches that fill", "", func(m float64) float64 { return 50 + min(100*m, 500) + m })
	f("buffers that fill slowly", "", func(m float64) float64 { return 12 + min(3.6*m, 100) })
	f("a small process", "", func(m float64) float64 { return 10 + m })
	f("growing garbage", "", func(m float64) float64 { return 100 + float64(int(m)%2)*50*m })
}

func TestRules_ExplainOnlyLaterRules(t *testing.T) {
	for i, rule := range alert.Rules() {
		for _, effect := range rule.Explains {
			if !slices.ContainsFunc(alert.Rules()[i+1:], func(r alert.Rule) bool { return r.Name == effect }) {
				t.Errorf("%s explains %s, which is not later in the table", rule.Name, effect)
			}
		}
	}
}

// largeNode returns a healthy node with 2,000 series.
func largeNode() *node {
	n := newNode()
	n.run(900, series(metrics.MemoryBytes, gib, "", "heap"))
	n.run(1, func(s *sample) {
		s.set(metrics.MemoryBytes, gib, "heap")
		for i := range 400 {
			labels := metrics.Labels{fmt.Sprint("db", i%10), fmt.Sprint("index", i)}
			for _, name := range []metrics.Name{metrics.IndexLagSeconds, metrics.IndexErrorsTotal, metrics.IndexPosition, metrics.IndexEntries} {
				s.AddValue(name, labels, 0)
			}
			labels[2] = "Normal"
			s.AddValue(metrics.IndexState, labels, 1)
		}
	})
	return n
}

func TestStep_DoesNotAllocateForHealthySeries(t *testing.T) {
	n := largeNode()
	if got := testing.AllocsPerRun(10, func() { n.Step(n.history) }); got > 30 {
		t.Errorf("got %v allocations, want at most 30", got)
	}
}

func BenchmarkStep(b *testing.B) {
	n := largeNode()
	b.ReportAllocs()
	for b.Loop() {
		n.Step(n.history)
	}
}

func TestRequestsFailing_NeedsLastingShare(t *testing.T) {
	f := func(servedPerSecond float64, failed func(second float64) float64, want int) {
		t.Helper()
		n := newNode()
		n.run(90, func(s *sample) {
			s.set(metrics.RequestsTotal, servedPerSecond*s.second, "read", "2xx")
			s.set(metrics.RequestsTotal, failed(s.second), "write", "5xx")
		})
		if len(n.raised) != want {
			t.Errorf("got the alerts %v, want %d", n.raised, want)
		}
	}
	steady := func(second float64) float64 { return second }
	f(3, steady, 1)
	f(100, steady, 0)
	f(3, func(second float64) float64 { return 100 * min(second, 5) }, 0)
}
