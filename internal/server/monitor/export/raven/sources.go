package raven

import (
	"cmp"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// The sources in this file omit the statistics that they cannot read. The metrics database_up and
// database_checksum_failures_total report the causes.

func (e *Exporter) readNode(s *metrics.Snapshot) {
	o, r := &e.opts, recorder{s, nodeID}
	r.addString(statURLs, joinEndpoints(o.Config.ServerURLs))
	r.addString(statTCPURLs, joinEndpoints(o.Config.TCPURLs))
	r.addString(statPublicURL, o.Config.PublicURL)
	r.addString(statPublicTCPURL, o.Config.PublicTCPURL)
	r.addString(statAdminCertificates, strings.Join(o.Config.Certificates.AdminThumbprints, listSeparator))
	r.addString(statVersion, o.Version)
	r.addString(statFullVersion, o.FullVersion)
	r.addTime(statStartedAt, o.StartedAt)
	r.addInt(statProcessID, int64(os.Getpid()))
	r.addInt(statProcessors, int64(runtime.NumCPU()))
	r.addInt(statAssignedProcessors, int64(cores.Count()))
	r.addInt(statBackups, int64(o.RunningBackups()))
	r.addInt(statBackupsMax, int64(o.Config.Backup.ConcurrentMax))
	r.addString(statState, string(o.Cluster.Leadership().Role))
	r.addDataFile(o.Cluster.Stats().Storage)
	readClusterState(r, o.Cluster.State(), o.Cluster.Tag())
	readMachine(r, os.DirFS("/proc"))
	e.deleteClosedCounters()
}

func joinEndpoints(list []config.Endpoint) string {
	urls := make([]string, len(list))
	for i, e := range list {
		urls[i] = e.String()
	}
	return strings.Join(urls, listSeparator)
}

func (r recorder) addDataFile(stats storage.Stats) {
	r.addInt(statAllocatedBytes, stats.DataBytes)
	r.addInt(statUsedBytes, int64(stats.UsedPages)*page.SizeBytes)
}

func readClusterState(r recorder, st *state.State, tag string) {
	counts := map[statistic]float64{}
	for d := range st.Databases() {
		counts[statDatabases]++
		counts[statDisabledDatabases] += metrics.Bool(d.Disabled)
		counts[statEncryptedDatabases] += metrics.Bool(d.Encrypted)
		if _, local := d.ForNode(tag); local {
			recorder{r.snapshot, databaseID(d.Name)}.addInt(statRehabs, int64(len(d.Topology.Rehabs)))
		}
		for _, task := range enabledTasks(d) {
			owned := !d.Disabled && st.TaskOwner(d, task).Tag == tag
			for _, kind := range []string{allKinds, task.Kind} {
				counts[statEnabledTasks.forKind(kind)]++
				counts[statOwnedTasks.forKind(kind)] += metrics.Bool(owned)
			}
		}
	}
	counted := []statistic{statDatabases, statDisabledDatabases, statEncryptedDatabases}
	for _, kind := range taskKinds {
		counted = append(counted, statEnabledTasks.forKind(kind), statOwnedTasks.forKind(kind))
	}
	for _, s := range counted {
		r.addFloat(s, counts[s])
	}
	r.addString(statNodeTag, tag)
	r.addString(statClusterID, st.ClusterID)
}

func enabledTasks(d *state.Database) []state.Task {
	var tasks []state.Task
	for _, t := range d.Ongoing {
		tasks = append(tasks, d.Task(t.Task()))
	}
	for _, b := range d.Backups {
		tasks = append(tasks, d.Task(b.Task()))
	}
	for _, s := range d.Subscriptions {
		tasks = append(tasks, d.Task(s.Task()))
	}
	return slices.DeleteFunc(tasks, func(t state.Task) bool { return t.Paused })
}

// readMachine reads Linux's /proc. On other systems it adds nothing.
func readMachine(r recorder, proc fs.FS) {
	add := func(s statistic, file export.ProcFile, prefix string, scale float64) {
		if n, ok := file.Number(prefix, 0); ok {
			r.addFloat(s, n*scale)
		}
	}
	memory, status := export.ReadProcFile(proc, "meminfo"), export.ReadProcFile(proc, "self/status")
	add(statPhysicalBytes, memory, "MemTotal:", 1<<10)
	add(statProcessSwapBytes, status, "VmSwap:", 1<<10)
	add(statThreads, status, "Threads:", 1)
	add(statThreadsMax, export.ReadProcFile(proc, "sys/kernel/threads-max"), "", 1)
	add(statMappingsMax, export.ReadProcFile(proc, "sys/vm/max_map_count"), "", 1)
	if size, ok := memory.Number("SwapTotal:", 0); ok {
		free, _ := memory.Number("SwapFree:", 0)
		r.addFloat(statSwapBytes, size*(1<<10))
		r.addFloat(statSwapUsedBytes, (size-free)*(1<<10))
	}

	const idle, ioWait, steal = 3, 4, 7 // columns of the line for all processors
	var ticks [steal + 1]float64
	var sum float64
	cpu := export.ReadProcFile(proc, "stat")
	for i := range ticks {
		ticks[i], _ = cpu.Number("cpu ", i)
		sum += ticks[i]
	}
	if sum > 0 {
		r.addFloat(statCPUTicks, sum)
		r.addFloat(statBusyTicks, sum-ticks[idle]-ticks[ioWait])
		r.addFloat(statIOWaitTicks, ticks[ioWait])
	}
}

type readReplicaFunc func(*metrics.Snapshot, *replica.Replica)

func databaseSource(name string, interval time.Duration, read readReplicaFunc) sampler.DatabaseSource {
	open := func(local *replica.Replica) sampler.ReadFunc {
		return func(s *metrics.Snapshot) { read(s, local) }
	}
	return sampler.DatabaseSource{Name: name, Interval: interval, Open: open}
}

func (e *Exporter) readDatabase(s *metrics.Snapshot, local *replica.Replica) {
	stats, err := local.DB.Stats()
	if err != nil {
		return
	}
	r := recorder{s, databaseID(local.Record.Name)}
	r.addString(statDatabaseID, local.DB.ID())
	r.addTime(statStartedAt, local.OpenedAt)
	r.addInt(statRevisions, stats.Documents.Revisions)
	r.addInt(statAttachments, stats.Attachments.Attachments)
	r.addInt(statUniqueAttachments, stats.Attachments.Unique)
	r.addInt(statTotalBytes, local.DB.DiskBytes())
	r.addInt(statDirtyBytes, stats.Storage.UnflushedBytes)
	r.addInt(statJournaledBytes, stats.Storage.JournaledBytes)
	r.addInt(statLastEtag, stats.Documents.LastEtag)
	r.addDataFile(stats.Storage)
	e.readRequests(r, local.DB)

	seen := map[string]bool{} // a replacement may take the name of its predecessor during the loop
	for _, x := range local.DB.Indexes().All() {
		stats, err := x.Stats()
		if seen[stats.Name] {
			continue
		}
		seen[stats.Name] = true
		r.id = objectID{metrics.RavenIndex, local.Record.Name, stats.Name}
		r.addIndexState(x, &stats)
		if _, _, env := x.Environment(); env != nil && err == nil {
			r.addIndexProgress(&stats)
			r.addDataFile(env.Stats())
		}
	}
}

// addIndexState adds the statistics that are valid even if the index cannot be read.
func (r recorder) addIndexState(x index.ListedIndex, stats *index.Stats) {
	r.addString(statType, string(stats.Type))
	r.addString(statState, string(stats.State))
	r.addString(statStatus, x.Status())
	r.addString(statPriority, string(stats.Definition.Priority))
	r.addString(statLockMode, string(stats.Definition.LockMode))
	r.addFloat(statStale, metrics.Bool(stats.Stale))
	r.addTime(statQueriedAt, stats.QueriedAt)
}

func (r recorder) addIndexProgress(stats *index.Stats) {
	r.addInt(statErrors, int64(stats.StoredFailures))
	r.addInt(statMapped, stats.Attempts)
	r.addInt(statReduced, stats.ReduceAttempts)
	r.addTime(statCreatedAt, stats.CreatedAt)
	r.addTime(statIndexedAt, stats.IndexedAt)
}

func readCollections(s *metrics.Snapshot, local *replica.Replica) {
	var list []docstore.CollectionStats
	err := local.DB.View(func(tx *storage.ReadTx) (err error) {
		list, err = local.DB.Store().Collections(tx)
		return err
	})
	if err != nil {
		return
	}
	size := func(c docstore.CollectionStats) int64 { return c.SizeBytes + c.TombstoneBytes + c.RevisionBytes }
	if len(list) > collectionsMax {
		slices.SortFunc(list, func(a, b docstore.CollectionStats) int { return cmp.Compare(size(b), size(a)) })
		list = list[:collectionsMax]
	}
	for _, c := range list {
		r := recorder{s, objectID{metrics.RavenCollection, local.Record.Name, c.Name}}
		r.addInt(statDocuments, c.Documents)
		r.addInt(statTotalBytes, size(c))
		r.addInt(statDocumentBytes, c.SizeBytes)
		r.addInt(statTombstoneBytes, c.TombstoneBytes)
		r.addInt(statRevisionBytes, c.RevisionBytes)
	}
}
