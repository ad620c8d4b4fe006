//go:build operations && linux

package faults_test

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

// faults lists the faults, beginning with the slowest.
var faults = []fault{
	{
		name: alert.CPUSaturated, plant: addCostlyIndex, reporter: nodeA,
		metric:  above("cpu_used_ratio", 0.9),
		finding: `index.*Costly`,
		single:  true, exclusive: true,
	},
	{
		name: alert.MemoryGrowing, plant: leakMemory, reporter: nodeA,
		metric:  above(`memory_bytes{part="heap"}`, 64<<20),
		finding: `allocations of .*leak`,
		single:  true, raiseDelay: 35 * time.Minute, clearDelay: 10 * time.Minute,
	},
	{
		name: alert.ReplicaMissing, plant: killNode, reporter: nodeA,
		metric:     below(`database_members{database="db"}`, 3),
		finding:    `2 of 3 members.*C`,
		raiseDelay: time.Minute, cause: alert.NodeDown,
	},
	{
		name: alert.NodeDown, plant: killNode, reporter: nodeA,
		metric:  below(`peer_up{peer="C"}`, 1),
		finding: `node=C .*silent`,
	},
	{
		name: alert.NoMajority, plant: killTwoNodes, reporter: nodeA,
		metric:  below("cluster_has_leader", 1),
		finding: `B and C`,
	},
	{
		name: alert.LinkDown, plant: cutLink, reporter: nodeA,
		metric:   below(`peer_link_up{peer="B"}`, 1),
		finding:  `cannot reach node [AB] at .*127.0.0.1`,
		bothWays: true,
	},
	{
		name: alert.LeaderUnstable, plant: pauseLeaders, reporter: nodeA,
		metric:     above("cluster_leader_changes_total", 2),
		finding:    `without a handover: `,
		clearDelay: 5 * time.Minute,
	},
	{
		name: alert.CrashLoop, plant: killRepeatedly, reporter: nodeC,
		metric:     above("unclean_starts_total", 2),
		finding:    `node=C .*3 times`,
		clearDelay: alert.CrashWindow,
	},
	{
		name: alert.ClockSkew, plant: advanceClock, reporter: nodeA,
		metric:  above(`peer_clock_offset_seconds{peer="C"}`, 9),
		finding: `node C is .* ahead`,
	},
	{
		name: alert.SettingsDiffer, plant: changeTimeout, reporter: nodeA,
		metric:  above("cluster_settings_differing", 0),
		finding: `Cluster.OperationTimeoutInSec.*17`,
	},
	{
		name: alert.DiskLow, plant: fillMostOfDisk, reporter: nodeC,
		metric:  below("disk_free_bytes", diskBytes/10),
		finding: `node=C .*Largest databases: db`,
	},
	{
		name: alert.DiskFull, plant: fillDisk, reporter: nodeC,
		metric:  below(`database_writable{database="db"}`, 1),
		finding: `node=C database=db .*refuses writes`,
	},
	{
		name: alert.DiskSlow, plant: delayDisk(300 * time.Millisecond), reporter: nodeC,
		metric:  above(`disk_duration_seconds_sum{op="journal"}`, 3),
		finding: `node=C .*about \d+ms`,
	},
	{
		name: alert.DiskHangs, plant: delayDisk(time.Hour), reporter: nodeC,
		metric:  above("disk_oldest_write_seconds", 2),
		finding: `node=C .*has not finished after .*: `,
	},
	{
		name: alert.LowMemory, plant: limitMemory, reporter: nodeC,
		metric:   above("memory_low", 0),
		finding:  `node=C .*heap`,
		restarts: true,
	},
	{
		name: alert.FilesLow, plant: exhaustFiles, reporter: nodeC,
		metric:  above("open_files_ratio", 0.8),
		finding: `node=C .*\d+ sockets`,
	},
	{
		name: alert.DatabaseFailed, plant: useWrongKey, reporter: nodeA,
		metric:   below(`database_up{database="db"}`, 1),
		finding:  `database=db .*key`,
		restarts: true,
		single:   true,
	},
	{
		name: alert.DataDamaged, plant: flipPage, reporter: nodeC,
		metric:  above(`database_checksum_failures_total{database="db"}`, 0),
		finding: `node=C database=db .*page \d+`,
	},
	{
		name: alert.ReplicationStuck, plant: stallReplication, reporter: nodeC,
		metric:   above(`replication_lag_items{database="db",peer="A"}`, 0),
		finding:  `from node [CA] to node [AC]`,
		bothWays: true,
	},
	{
		name: alert.IndexErrors, plant: addThrowingIndex, reporter: nodeA,
		metric:  above(`index_errors_total{database="db",index="Totals"}`, 0),
		finding: `Index Totals .*Error`,
	},
	{
		name: alert.IndexStale, plant: pauseIndex, reporter: nodeC,
		metric:  above(`index_lag_seconds{database="db",index="Totals"}`, 0),
		finding: `node=C .*Totals .*is paused`,
	},
	{
		name: alert.TaskFailing, plant: stopETLTarget, reporter: nodeA,
		metric:  above(`task_state{database="db",kind="RavenEtl",task="copy",state="Failing"`, 0),
		finding: `"copy".*refused`,
		single:  true,
	},
	{
		name: alert.TaskBehind, plant: stopWorker, reporter: nodeA,
		metric:  above(`task_lag_items{database="db",kind="Subscription"`, 0),
		finding: `"mail".*1 change`,
	},
	{
		name: alert.DeadLetters, plant: putPoisonDocument, reporter: nodeA,
		metric:  above(`task_dead_letters{database="db"`, 0),
		finding: `"mail".*1 dead letter`,
	},
	{
		name: alert.BackupFailed, plant: blockBackupTarget, reporter: nodeA,
		metric:  above(`task_state{database="db",kind="Backup",task="nightly",state="Failing"`, 0),
		finding: `the last success was .*not a directory`,
		single:  true,
	},
	{
		name: alert.CertificateExpiring, plant: installShortCertificate, reporter: nodeA,
		metric:  below(`certificate_expiry_timestamp_seconds{kind="server"}`, float64(time.Now().Add(4*day).Unix())),
		finding: `db.example.* 3.0 days`,
		single:  true,
	},
}
