package alert

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Name is the name of an alert or hint. Released names never change.
type Name string

// The names of the alerts and hints. Rules describes them.
const (
	AccessRefused       Name = "AccessRefused"
	AddressSpaceLow     Name = "AddressSpaceLow"
	BackupFailed        Name = "BackupFailed"
	CertificateExpiring Name = "CertificateExpiring"
	ClockSkew           Name = "ClockSkew"
	Conflicts           Name = "Conflicts"
	CPUSaturated        Name = "CpuSaturated"
	CrashLoop           Name = "CrashLoop"
	CredentialExpiring  Name = "CredentialExpiring"
	DatabaseFailed      Name = "DatabaseFailed"
	DatabaseUnavailable Name = "DatabaseUnavailable"
	DataDamaged         Name = "DataDamaged"
	DeadLetters         Name = "DeadLetters"
	DiskFull            Name = "DiskFull"
	DiskHangs           Name = "DiskHangs"
	DiskLow             Name = "DiskLow"
	DiskSlow            Name = "DiskSlow"
	FilesLow            Name = "FilesLow"
	IndexErrors         Name = "IndexErrors"
	IndexFanout         Name = "IndexFanout"
	IndexStale          Name = "IndexStale"
	ItemQuarantined     Name = "ItemQuarantined"
	LargeDocument       Name = "LargeDocument"
	LargeResult         Name = "LargeResult"
	LeaderUnstable      Name = "LeaderUnstable"
	LinkDown            Name = "LinkDown"
	LogStuck            Name = "LogStuck"
	LowMemory           Name = "LowMemory"
	MemoryGrowing       Name = "MemoryGrowing"
	MemoryLockFailed    Name = "MemoryLockFailed"
	NoBackup            Name = "NoBackup"
	NodeDown            Name = "NodeDown"
	NodeRefused         Name = "NodeRefused"
	NoMajority          Name = "NoMajority"
	ReplicaBehind       Name = "ReplicaBehind"
	ReplicaMissing      Name = "ReplicaMissing"
	ReplicasDiffer      Name = "ReplicasDiffer"
	ReplicationStuck    Name = "ReplicationStuck"
	RequestsFailing     Name = "RequestsFailing"
	SettingsDiffer      Name = "SettingsDiffer"
	SlowQuery           Name = "SlowQuery"
	SpaceHeldBack       Name = "SpaceHeldBack"
	TaskBehind          Name = "TaskBehind"
	TaskFailing         Name = "TaskFailing"
	TelemetryFailing    Name = "TelemetryFailing"
	UniqueDuplicates    Name = "UniqueDuplicates"
	UnsafeSetting       Name = "UnsafeSetting"
	UnusedIndex         Name = "UnusedIndex"
	WriteStall          Name = "WriteStall"
)

// rules is ordered so that a rule explains only later rules, which makes cycles impossible.
var rules = []Rule{
	{
		Name: DataDamaged, Severity: Critical, scope: nodeScope, check: checkDataDamaged,
		Condition: "A read or a scrub has found damaged data.",
		Cause:     "The disk, the memory or another program has changed a database file.",
		Cure: "Check the disk. Indexes, and replicas with an intact peer, heal by themselves. For the only replica, " +
			"use `rookery restore`, or `rookery check DIR` and `rookery salvage`. For the directory System, use " +
			"`rookery node replace`.",
		Explains: []Name{
			LogStuck, RequestsFailing,
			DatabaseFailed, BackupFailed, IndexErrors, ReplicaMissing, ReplicationStuck, IndexStale,
			TaskFailing, TaskBehind,
		},
	},
	{
		Name: DiskFull, Severity: Critical, scope: nodeScope, check: checkDiskFull,
		Condition: "A database refuses writes for lack of space.",
		Cause:     "The file system is full, or a quota is used up.",
		Cure:      "Free or add disk space. Writes resume without a restart.",
		Explains: []Name{
			LogStuck, RequestsFailing,
			DiskLow, DatabaseFailed, NoMajority, BackupFailed, IndexErrors, WriteStall, ReplicaMissing,
			ReplicationStuck, IndexStale, TaskFailing, TaskBehind,
		},
	},
	{
		Name: DiskHangs, Severity: Critical, scope: nodeScope, check: checkDiskHangs,
		Condition: "A write has been running for more than 2 s.",
		Cause:     "The device or its connection has failed, or it is heavily overloaded.",
		Cure: "Check the device and the system's log. Move the work to other nodes with `rookery node drain URL " +
			"TAG`.",
		Explains: []Name{
			LogStuck, RequestsFailing,
			DiskSlow, NoMajority, LeaderUnstable, NodeDown, LinkDown, BackupFailed, WriteStall,
			ReplicaMissing, ReplicationStuck, IndexStale, TaskFailing, TaskBehind,
		},
	},
	{
		Name: NodeRefused, Severity: Critical, Hold: 5 * time.Second, scope: nodeScope, check: checkNodeRefused,
		Condition: "The cluster refuses a member, or keeps refusing a node that tries to join.",
		Cause:     "The node has lost its files, runs on a copy of a data directory, or has wrong credentials.",
		Cure: "Stop a copy, correct the token or secret, or rebuild a node without files with " +
			"`rookery node replace`.",
		Explains: []Name{
			LogStuck, RequestsFailing,
			NoMajority, NodeDown, LinkDown, ReplicaMissing, ReplicationStuck, IndexStale, TaskFailing,
			TaskBehind,
		},
	},
	{
		Name: FilesLow, Severity: Warning, Hold: 5 * time.Second, scope: nodeScope, check: checkFilesLow,
		Condition: "More than 80% of the allowed file descriptors are open.",
		Cause:     "The limit is too low for the databases, indexes and connections, or a client leaks connections.",
		Cure:      "Raise the limit (`ulimit -n`, or `LimitNOFILE` with systemd) and restart the node.",
		Explains:  []Name{DatabaseFailed, LinkDown},
	},
	{
		Name: AddressSpaceLow, Severity: Warning, Hold: 5 * time.Second, scope: nodeScope, check: checkAddressSpaceLow,
		Condition: "More than 80% of the address space is in use.",
		Cause:     "The process has 32 bits, or `ulimit -v` limits it.",
		Cure:      "Use a 64-bit build, raise `ulimit -v`, or set `Storage.ForceUsing32BitsPager`.",
		Explains:  []Name{DatabaseFailed},
	},
	{
		Name: DatabaseFailed, Severity: Critical, Hold: 2 * time.Second, scope: nodeScope, check: checkDatabaseFailed,
		Condition: "An enabled database did not open, or has failed.",
		Cause:     "Its key is wrong, its files are missing or damaged, or a write to the disk failed.",
		Cure: "Correct what the error names, then run `rookery database reload URL/DATABASE`. After " +
			"correcting the master key, restart the node instead.",
		Explains: []Name{LogStuck, RequestsFailing, BackupFailed, ReplicaMissing, ReplicationStuck, IndexStale, TaskFailing, TaskBehind},
	},
	{
		Name: MemoryGrowing, Severity: Warning, scope: nodeScope, check: checkMemoryGrowing,
		Condition: "The lowest memory use rose steadily over six periods of 5 min, in all by half and by at least 64 " +
			"to 256 MiB, depending on the available memory.",
		Cause: "The load keeps growing, or the server leaks memory.",
		Cure: "Look at `rookery node memory URL`. If the load has not grown, report a bug with the output of " +
			"`rookery debug-package URL FILE`.",
		Explains: []Name{LowMemory},
	},
	{
		Name: LowMemory, Severity: Warning, Hold: 5 * time.Second, scope: nodeScope, check: checkLowMemory,
		Condition: "Available memory is low.",
		Cause:     "The memory limit is too small for the load, or other programs use the memory.",
		Cure: "Raise the limit of the container or service, or add memory. `rookery node memory URL` shows " +
			"what uses it.",
		Explains: []Name{CrashLoop, IndexStale, WriteStall},
	},
	{
		Name: ItemQuarantined, Severity: Warning, scope: nodeScope, check: checkItemQuarantined,
		Condition: "An index or a task skips a document or a message, or a periodic job does not run.",
		Cause:     "The node crashed at least three times while it was processing that item.",
		Cure: "Change the document, or give the node more memory. Then send `DELETE /admin/quarantine` to the node, " +
			"and reset the index or retry the dead letter.",
		Explains: []Name{CrashLoop},
	},
	{
		Name: CrashLoop, Severity: Warning, scope: nodeScope, check: checkCrashLoop,
		Condition: "A node started three times in 15 min without a clean shutdown.",
		Cause:     "The system kills the process for lack of memory, a supervisor kills it, or it crashes.",
		Cure:      "Look for the reason in the system's log (`journalctl -k`) and in the server's standard error.",
		Explains:  []Name{LeaderUnstable, NodeDown, LinkDown, ReplicaMissing, ReplicationStuck},
	},
	{
		Name: DiskSlow, Severity: Warning, Hold: 15 * time.Second, scope: nodeScope, check: checkDiskSlow,
		Condition: "The median journal write takes more than 100 ms, and the writes average less than 4 MiB.",
		Cause:     "The disk is throttled, shared or failing.",
		Cure: "Use a faster disk, or move other work off it. `rookery inspect io URL/DATABASE` shows the " +
			"operations.",
		Explains: []Name{LeaderUnstable, WriteStall},
	},
	{
		Name: CPUSaturated, Severity: Warning, Hold: 120 * time.Second, scope: nodeScope, check: checkCPUSaturated,
		Condition: "The process uses more than 90% of its processors.",
		Cause:     "An index, task or query is expensive, or the node is too small for the load.",
		Cure: "Find the work with `rookery node top URL`. Stop an index with `rookery index disable URL/DATABASE " +
			"INDEX`, or add processors.",
		Explains: []Name{RequestsFailing, LeaderUnstable, IndexStale, TaskBehind, WriteStall, SlowQuery},
	},
	{
		Name: NoMajority, Severity: Critical, Hold: 5 * time.Second, scope: clusterScope, check: checkNoMajority,
		Condition: "A node knows no leader.",
		Cause:     "Half of the voters or more are down or unreachable. Changes to the cluster fail.",
		Cure: "Start the missing nodes, or repair the network. If they are lost for good, run `rookery cluster " +
			"recover DIR`.",
		Explains: []Name{DatabaseUnavailable, RequestsFailing, NodeDown, BackupFailed, ReplicaMissing, TaskFailing, TaskBehind},
	},
	{
		Name: DatabaseUnavailable, Severity: Critical, Hold: 5 * time.Second, scope: clusterScope, check: checkDatabaseUnavailable,
		Condition: "A database cannot serve reads or writes, because too many nodes are down.",
		Cause:     "All its replicas are down, or it needs a majority that is missing.",
		Cure:      "Start the missing nodes. If the only replica is lost, use `rookery restore`.",
		Explains:  []Name{RequestsFailing},
	},
	{
		Name: LogStuck, Severity: Critical, Hold: 10 * time.Second, scope: nodeScope, check: checkLogStuck,
		Condition: "A node cannot store the cluster's log, or a replica cannot apply it.",
		Cause:     "The disk is full or has failed, or a committed transaction fails on this node.",
		Cure:      "Correct what the error names. Restart the node if its log has failed.",
		Explains:  []Name{RequestsFailing, ReplicaMissing, ReplicationStuck},
	},
	{
		Name: LeaderUnstable, Severity: Warning, scope: clusterScope, check: checkLeaderUnstable,
		Condition: "The leader changed three times in 5 min, not counting handovers.",
		Cause:     "Leaders pause, their disks stall, or the network loses messages.",
		Cure: "Read `rookery cluster events URL`, and check the disks and the network. On a slow network, raise " +
			"`Cluster.ElectionTimeoutInMs`.",
	},
	{
		Name: NodeDown, Severity: Warning, Hold: 3 * time.Second, scope: peerScope, check: checkNodeDown,
		Condition: "No health reports of a node arrive.",
		Cause:     "The node is stopped, hangs, or is cut off from the network.",
		Cure:      "Start the node. If its data is lost, run `rookery node replace URL TAG`.",
		Explains:  []Name{LinkDown, ReplicaMissing, ReplicationStuck, TaskFailing, BackupFailed},
	},
	{
		Name: LinkDown, Severity: Warning, Hold: 5 * time.Second, scope: linkScope, check: checkLinkDown,
		Condition: "A node cannot reach another node that is running.",
		Cause:     "A firewall, a route or a name is wrong.",
		Cure: "Check the firewall and the name resolution. If the address has changed, use `rookery cluster " +
			"move`.",
		Explains: []Name{ReplicationStuck, ReplicaMissing},
	},
	{
		Name: ClockSkew, Severity: Warning, Hold: 10 * time.Second, scope: peerScope, check: checkClockSkew,
		Condition: "A clock differs from the cluster's median clock by more than 1 s.",
		Cause: "The machine does not synchronize its clock. Expiration and the resolution of conflicts depend on " +
			"it.",
		Cure: "Use a time server (NTP) on all nodes.",
	},
	{
		Name: SettingsDiffer, Severity: Warning, Hold: 20 * time.Second, scope: clusterScope, check: checkSettingsDiffer,
		Condition: "A setting that should be equal on all nodes is not.",
		Cause:     "The setting was changed on only some nodes.",
		Cure:      "Restart the nodes with the same value. `rookery cluster status URL` lists the differences.",
	},
	{
		Name: SpaceHeldBack, Severity: Warning, Hold: 60 * time.Second, scope: nodeScope, check: checkSpaceHeldBack,
		Condition: "A reader holds back more than half of `Storage.MaxHeldBackInMb`.",
		Cause:     "A slow stream, export or open snapshot keeps old pages from being reused.",
		Cure: "End the reader. `rookery operation list URL/DATABASE` and `rookery operation queries URL/DATABASE`" +
			" show what runs.",
	},
	{
		Name: DiskLow, Severity: Warning, Hold: 5 * time.Second, scope: nodeScope, check: checkDiskLow,
		Condition: "Less than 10% and less than 10 GiB of the disk are free. The alert lasts until 15% or 15 GiB are " +
			"free.",
		Cause: "The databases or other files have grown.",
		Cure: "Add disk space, or delete data and run `rookery database compact URL/DATABASE`, which needs space " +
			"for a copy of the remaining data.",
	},
	{
		Name: ReplicationStuck, Severity: Warning, Hold: 15 * time.Second, scope: linkScope, check: checkReplicationStuck,
		Condition: "A replica on a running node lacks changes, and acknowledges none.",
		Cause:     "The connection stalls, or the receiver cannot write.",
		Cure: "Check the link between the nodes, and the receiver's log. `rookery cluster status URL` shows the " +
			"lag.",
		Explains: []Name{ReplicaMissing},
	},
	{
		Name: ReplicaBehind, Severity: Warning, Hold: 60 * time.Second, scope: nodeScope, check: checkReplicaBehind,
		Condition: "A replica lacks acknowledged writes, and sends its clients elsewhere.",
		Cause:     "It is being filled after damage or a loss of files, or belongs to a strict database and was away.",
		Cure:      "Wait, and make sure that a complete replica is running. `rookery cluster status URL` shows the lag.",
		Explains:  []Name{RequestsFailing, ReplicaMissing},
	},
	{
		Name: RequestsFailing, Severity: Critical, Hold: 30 * time.Second, scope: nodeScope, check: checkRequestsFailing,
		Condition: "At least 2% of the requests for data, and three in 20 s, get a status of 500 or more, or are refused as overload.",
		Cause:     "Scripts fail, queries time out, clients ask for a missing database, or the node is overloaded.",
		Cure:      "Find the requests in the Studio's traffic view, and their errors in the logs of the clients and the node.",
	},
	{
		Name: ReplicasDiffer, Severity: Warning, scope: clusterScope, check: checkReplicasDiffer,
		Condition: "The last comparison of a database's replicas has found differences that are not lag.",
		Cause:     "Files were damaged or rolled back, or an earlier release has let the replicas diverge.",
		Cure:      "List them with `rookery database verify URL/DATABASE`, and add `--repair` to remove them.",
	},
	{
		Name: ReplicaMissing, Severity: Warning, Hold: 5 * time.Second, scope: clusterScope, check: checkReplicaMissing,
		Condition: "A database has fewer members than its replication factor. New replicas that are catching up and " +
			"drained nodes count as members.",
		Cause: "A replica has been down or behind for so long that it is in rehab.",
		Cure: "Start its node, or replace the replica with `rookery database replica add URL/DATABASE` and " +
			"`rookery database replica remove`.",
	},
	{
		Name: BackupFailed, Severity: Critical, scope: clusterScope, check: checkBackupFailed,
		Condition: "A backup task has a warning, whose kind is the subject of the alert.",
		Cause:     "A target refuses or has lost files, a restore drill failed, or the task cannot run.",
		Cure: "Read `rookery backup status URL/DATABASE`, correct the error, and repeat the backup with `rookery " +
			"backup run`.",
	},
	{
		Name: IndexErrors, Severity: Warning, scope: clusterScope, check: checkIndexErrors,
		Condition: "An enabled index had an error in the last 5 min, or is in the state Error.",
		Cause:     "Its map or reduce function fails for some documents, which queries then miss.",
		Cure:      "Read `rookery index errors URL/DATABASE`, and correct the definition with `rookery index put`.",
		Explains:  []Name{IndexStale},
	},
	{
		Name: IndexStale, Severity: Warning, Hold: 20 * time.Second, scope: nodeScope, check: checkIndexStale,
		Condition: "An enabled index is behind the documents, and makes no progress.",
		Cause:     "The index is paused, or one batch takes very long.",
		Cure: "Run `rookery index resume URL/DATABASE INDEX` if it is paused, and otherwise `rookery index " +
			"performance URL/DATABASE INDEX`.",
	},
	{
		Name: TaskFailing, Severity: Warning, Hold: 15 * time.Second, scope: clusterScope, check: checkTaskFailing,
		Condition: "A task other than a backup is in the state Failing or Stopped.",
		Cause:     "Its destination is down or refuses it, or no node can run it.",
		Cure: "Read `rookery task list URL/DATABASE`, and try the destination with `rookery connection-string " +
			"test`.",
		Explains: []Name{TaskBehind},
	},
	{
		Name: TaskBehind, Severity: Warning, Hold: 300 * time.Second, scope: clusterScope, check: checkTaskBehind,
		Condition: "A subscription, queue sink or ETL task other than OLAP has work, is not paused, and " +
			"makes no progress.",
		Cause: "A subscription has no worker, or a worker or destination does not acknowledge.",
		Cure: "Start a worker, or check the destination. Pause a task that is not needed with `rookery task " +
			"pause`.",
	},
	{
		Name: DeadLetters, Severity: Warning, scope: clusterScope, check: checkDeadLetters,
		Condition: "A task has dead letters.",
		Cause:     "A script, worker or destination has rejected some items repeatedly.",
		Cure: "List them with `rookery subscription dead-letters` or `rookery etl dead-letters`. Correct the " +
			"cause, then use `retry` or `discard` of the same command.",
	},
	{
		Name: CertificateExpiring, Severity: Warning, scope: clusterScope, check: checkCertificateExpiring,
		Condition: "A server, node or authority certificate expires within 14 days, and no automatic " +
			"renewal is pending.",
		Cause: "The certificate is renewed by hand, or its renewal fails.",
		Cure: "Install a new server certificate with `rookery cert replace`, or a new authority with " +
			"`rookery cert rotate-authority URL`. The log shows why an automatic renewal fails.",
	},
	{
		Name: Conflicts, Severity: Warning, Hold: 60 * time.Second, scope: clusterScope, check: checkConflicts,
		Condition: "A database has unresolved conflicts.",
		Cause:     "Replicas changed a document concurrently, and automatic resolution is off or fails.",
		Cure: "Use `rookery document conflict list URL/DATABASE` and `rookery document conflict resolve`, or set " +
			"a policy with `rookery database conflict-resolution`.",
	},
	{
		Name: TelemetryFailing, Severity: Warning, Hold: 60 * time.Second, scope: nodeScope, check: checkTelemetryFailing,
		Condition: "The export of traces or metrics by OTLP keeps failing.",
		Cause:     "The collector is down, or refuses the credentials.",
		Cure:      "Check the collector, and the address and headers in the settings for OpenTelemetry.",
	},
	{
		Name: CredentialExpiring, Severity: Warning, scope: nodeScope, check: checkCredentialExpiring,
		Condition: "A client certificate or API key that was used in the last 15 min has less than a third of its life " +
			"left, and at most 14 days.",
		Cause:    "An application has not been given new credentials.",
		Cure:     "Create a new certificate or key, and give it to the application.",
		Explains: []Name{AccessRefused},
	},
	{
		Name: AccessRefused, Severity: Warning, scope: nodeScope, check: checkAccessRefused,
		Condition: "A node refused 20 requests or logins in 1 min.",
		Cause:     "A client has expired or revoked credentials, lacks a permission, or is guessing.",
		Cure:      "Find the client with `rookery audit list URL`. Renew its credentials, or block its address.",
	},
	{
		Name: MemoryLockFailed, Severity: Warning, scope: nodeScope, check: checkMemoryLockFailed,
		Condition: "Decrypted pages could not be locked in memory, and the process can swap.",
		Cause:     "The limit of locked memory is too low, so the pages may be swapped to disk.",
		Cure:      "Raise the limit (`ulimit -l`, or `LimitMEMLOCK` with systemd) and restart the node.",
	},
	{
		Name: UnsafeSetting, Severity: Warning, scope: nodeScope, check: checkUnsafeSetting,
		Condition: "A node ignores damaged journals, or allows access from public networks without authentication.",
		Cause:     "A setting for a repair or for development is still in place.",
		Cure:      "Remove the setting and restart the node. `Security.Production` refuses such settings.",
	},
	{
		Name: NoBackup, Severity: Warning, Hold: 600 * time.Second, scope: clusterScope, check: checkNoBackup,
		inputs: []metrics.Name{metrics.BackupRequired, metrics.BackupTasks, metrics.DatabaseDocuments},
		Condition: "A database with documents has no enabled backup task. Without `Security.Production` this is a " +
			"hint.",
		Cause: "No backup was scheduled, or all backup tasks are disabled.",
		Cure: "Schedule one with `rookery backup schedule`. If backups are made in another way, set " +
			"`Backup.WarnAfterInHrs` to 0.",
	},
	{
		Name: LargeResult, Severity: Hint, scope: clusterScope, check: checkHint,
		Condition: "A query that is not streamed returned more than `PerformanceHints.MaxNumberOfResults` results.",
		Cause:     "The query has no limit, so the client holds all results in memory.",
		Cure:      "Read the results in pages with `limit`, or stream them.",
	},
	{
		Name: LargeDocument, Severity: Hint, scope: clusterScope, check: checkHint,
		Condition: "A document larger than `PerformanceHints.Documents.HugeDocumentSizeInMb` was written.",
		Cause:     "Each change rewrites, replicates and indexes the whole document.",
		Cure:      "Split the document, or move large values into attachments.",
	},
	{
		Name: IndexFanout, Severity: Hint, scope: clusterScope, check: checkHint,
		Condition: "An index made more than `PerformanceHints.Indexing.MaxIndexOutputsPerDocument` entries for one " +
			"document.",
		Cause: "The map returns an entry for each element of a large array.",
		Cure:  "Index the array as one field, aggregate it with a map-reduce index, or split the document.",
	},
	{
		Name: WriteStall, Severity: Hint, scope: nodeScope, check: checkHint,
		Condition: "A batch of writes took more than 1 s.",
		Cause:     "The disk, a large transaction or a lack of processors delayed it, and all writes behind it.",
		Cure: "Follow the advice for the cause in the text. `rookery inspect io URL/DATABASE` shows what the disk" +
			" did.",
	},
	{
		Name: SlowQuery, Severity: Hint, scope: clusterScope, check: checkHint,
		Condition: "A query took longer than `Monitoring.SlowQueryInMs`.",
		Cause:     "The query scans or skips many documents, or waits for an index.",
		Cure:      "Follow the advice of `rookery operation shapes URL/DATABASE`.",
	},
	{
		Name: UniqueDuplicates, Severity: Hint, scope: clusterScope, check: checkHint,
		Condition: "Documents share a value although a unique constraint is active.",
		Cause:     "They were restored, or were written by a version that told their values apart.",
		Cure: "Find the constraint with `rookery unique list URL/DATABASE`, and list the documents by adding it " +
			"again with `--dry-run`. Then change or delete them.",
	},
	{
		Name: UnusedIndex, Severity: Hint, scope: clusterScope, check: checkHint,
		Condition: "No node has used an index for 7 days, or another index covers it.",
		Cause:     "The index slows down writes and takes space, but no query needs it.",
		Cure:      "Delete it with `rookery index delete URL/DATABASE INDEX`.",
	},
}
