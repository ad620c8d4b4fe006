package monitorapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// nodeMetrics is one sample of a node's metrics, as it is sent to clients. Rates are averaged over
// Interval. Durations are in milliseconds, and sizes in bytes.
type nodeMetrics struct {
	Time      time.Time
	Interval  float64
	Processor processorMetrics
	Memory    memoryMetrics
	Runtime   runtimeMetrics
	Requests  requestMetrics
	IO        []ioMetricsSummary
	Databases []databaseMetrics
}

type processorMetrics struct {
	Cores int
	// CPU usage of this process and of the whole machine, as a fraction of all cores from 0 to 1;
	// nil if the OS does not report it
	Process, Machine *float64
}

type memoryMetrics struct {
	Resident, Limit, Available int64
	Severity                   string
	Parts                      []memoryPartMetrics
}

// runtimeMetrics holds metrics of the Go runtime. Collections and Paused are totals since the
// process started.
type runtimeMetrics struct {
	Goroutines  int
	Heap        int64
	Collections int64   // number of garbage collections
	Paused      float64 // total time of garbage collection pauses
}

type memoryPartMetrics struct {
	Name  string
	Bytes int64
}

// requestMetrics describes the HTTP requests of the node. Running counts the requests in progress,
// and Total the requests that have finished since the node started. A request has failed if its
// response had a 5xx status or was aborted. ReceivedPerSecond and SentPerSecond count body bytes.
type requestMetrics struct {
	Running                          int64
	Total                            uint64
	Unsecured                        uint64 // on a secured node, how many of Total did not use TLS
	PerSecond, FailedPerSecond       float64
	ReceivedPerSecond, SentPerSecond float64
	AverageDuration                  float64
	// Latency percentiles. Each is the upper bound of a histogram bucket, which is a power of two
	// microseconds.
	P50, P95, P99 float64
}

// ioMetricsSummary holds the rates of one kind of disk operation, summed over the whole node.
// Type is the name of the iometrics.Kind.
type ioMetricsSummary struct {
	Type                      string
	PerSecond, BytesPerSecond float64
	AverageDuration           float64
}

type databaseMetrics struct {
	Name         string
	Documents    int64
	Size         int64 // bytes on disk
	Indexes      int
	StaleIndexes int
	IndexErrors  int
	Queries      int // number of running queries

	LastProvenRestore *time.Time // when a restore drill last passed
	// age of the oldest write that is not yet backed up, in seconds; nil without a continuous
	// backup, or if this node cannot read the status of the backup tasks
	UnprotectedSec *float64
}

// metricsCache holds the latest nodeMetrics, encoded as JSON. All clients share it, so the cost
// does not grow with the number of clients.
type metricsCache struct {
	mu        ctxsync.Mutex // guards the fields below, and is held while they are renewed
	encodedAt time.Time
	encoded   []byte
	seq       uint64           // number of encodings
	previous  metrics.Snapshot // the source of encoded, from which the next rates are computed
}

// getNodeMetrics returns the current metrics of the node.
func (h *handler) getNodeMetrics(r *web.Request) error {
	text, _, err := h.readMetrics(r.HTTP.Context())
	r.Raw(text)
	return err
}

// getLiveNodeMetrics streams the metrics of the node over a WebSocket.
func (h *handler) getLiveNodeMetrics(r *web.Request) error {
	var lastSeq uint64
	return h.env.ServeFeed(r, &web.Feed{Done: h.server.Closing(), CloseReason: web.ServerClosing, Poll: func(send web.SendFunc) error {
		text, seq, err := h.readMetrics(r.HTTP.Context())
		if err != nil || seq == lastSeq {
			return err
		}
		lastSeq = seq
		return send(text)
	}})
}

// readMetrics returns the latest nodeMetrics as JSON, with a sequence number. It requests a new
// snapshot if the cache is older than web.FeedTiming.BatchInterval, the time between two messages
// on a WebSocket. The caller must not modify text.
func (h *handler) readMetrics(ctx context.Context) (text []byte, seq uint64, err error) {
	cache := &h.metrics
	if err := cache.mu.LockContext(ctx); err != nil {
		return nil, 0, err
	}
	defer cache.mu.Unlock()
	now := time.Now()
	if cache.encoded != nil && now.Sub(cache.encodedAt) < h.env.FeedTiming.BatchInterval {
		return cache.encoded, cache.seq, nil
	}
	elapsed := now.Sub(cmp.Or(cache.encodedAt, h.startedAt))
	current := h.monitor.Sampler().Refresh(context.WithoutCancel(ctx)).Latest()
	change := metricsChange{from: &cache.previous, to: current, seconds: max(elapsed, time.Microsecond).Seconds()}
	process := monitor.ProcessSampleOf(current)
	node := nodeMetrics{
		Time:      now.UTC(),
		Interval:  web.Milliseconds(elapsed),
		Processor: processorMetrics{Cores: runtime.NumCPU()},
		Memory:    newMemoryMetrics(h.monitor),
		Runtime:   newRuntimeMetrics(process.Reading),
		Requests:  change.requests(),
		IO:        change.diskOperations(),
		Databases: h.databaseMetrics(current),
	}
	node.Requests.Unsecured = h.traffic.Unsecured.Load()
	baseline := monitor.ProcessSampleOf(change.from)
	if cache.encoded == nil {
		if samples := h.monitor.ProcessSamples(); len(samples) > 0 {
			baseline = samples[0]
		}
	}
	node.Processor.Process, node.Processor.Machine = process.CPU.UsageSince(baseline.CPU)
	if cache.encoded, err = json.Marshal(node); err != nil {
		return nil, 0, err
	}
	cache.encodedAt, cache.previous = now, *current
	cache.seq++
	return cache.encoded, cache.seq, nil
}

func newRuntimeMetrics(r memory.Reading) runtimeMetrics {
	return runtimeMetrics{Goroutines: r.Goroutines, Heap: r.HeapBytes, Collections: r.Collections, Paused: web.Milliseconds(r.Paused)}
}

// processSampleMetrics is one entry in the history of process samples.
type processSampleMetrics struct {
	Time                time.Time
	Resident, Available int64
	Process, Machine    *float64
	runtimeMetrics
}

// getProcessHistory returns the CPU and memory usage of the process over the last 30 minutes.
func (h *handler) getProcessHistory(r *web.Request) error {
	history := struct{ Results []processSampleMetrics }{[]processSampleMetrics{}}
	var prev monitor.CPUTimes
	for i, m := range h.monitor.ProcessSamples() {
		sample := processSampleMetrics{
			Time: m.At, Resident: m.ResidentBytes, Available: m.AvailableBytes, runtimeMetrics: newRuntimeMetrics(m.Reading),
		}
		if i > 0 {
			sample.Process, sample.Machine = m.CPU.UsageSince(prev)
		}
		prev = m.CPU
		history.Results = append(history.Results, sample)
	}
	return r.JSON(history)
}

// newMemoryMetrics lists the mappings of the process, which is too slow for the sampler.
func newMemoryMetrics(s *monitor.Service) memoryMetrics {
	report, status := s.MemoryReport(), s.MemoryStatus()
	m := memoryMetrics{
		Resident: report.ResidentBytes, Limit: s.MemoryLimit().Bytes, Available: status.AvailableBytes,
		Severity: status.Severity.String(), Parts: []memoryPartMetrics{},
	}
	for _, p := range memoryParts(report) {
		if p.isResident {
			m.Parts = append(m.Parts, memoryPartMetrics{p.name, p.bytes})
		}
	}
	return m
}

// metricsChange computes rates from two snapshots.
type metricsChange struct {
	from, to *metrics.Snapshot
	seconds  float64 // between them
}

func (c *metricsChange) rate(name metrics.Name, labels metrics.Labels) float64 {
	from, _ := c.from.Find(name, labels)
	to, _ := c.to.Find(name, labels)
	return max(0, to.Value-from.Value) / c.seconds
}

// observations returns the durations that were added to a histogram of the later snapshot.
func (c *metricsChange) observations(name metrics.Name, series metrics.Series) *measure.Distribution {
	if from, ok := c.from.Find(name, series.Labels); ok {
		return new(series.Distribution.Since(from.Distribution))
	}
	return series.Distribution
}

func averageMilliseconds(d *measure.Distribution) float64 {
	return web.Milliseconds(metrics.Duration(d.SumSeconds)) / float64(max(1, d.Count()))
}

func (c *metricsChange) requests() requestMetrics {
	var durations measure.Distribution
	for _, series := range c.to.Series[metrics.RequestDurationSeconds] {
		durations.Merge(c.observations(metrics.RequestDurationSeconds, series))
	}
	m := requestMetrics{
		Running:           int64(c.to.Sum(metrics.RequestsRunning)),
		Total:             uint64(c.to.Sum(metrics.RequestsTotal)),
		ReceivedPerSecond: c.rate(metrics.RequestBytesTotal, metrics.Labels{"received"}),
		SentPerSecond:     c.rate(metrics.RequestBytesTotal, metrics.Labels{"sent"}),
		AverageDuration:   averageMilliseconds(&durations),
		P50:               web.Milliseconds(iometrics.RoundUp(durations.Quantile(0.5))),
		P95:               web.Milliseconds(iometrics.RoundUp(durations.Quantile(0.95))),
		P99:               web.Milliseconds(iometrics.RoundUp(durations.Quantile(0.99))),
	}
	for _, series := range c.to.Series[metrics.RequestsTotal] {
		rate := c.rate(metrics.RequestsTotal, series.Labels)
		m.PerSecond += rate
		if series.Labels[1] == "5xx" {
			m.FailedPerSecond += rate
		}
	}
	return m
}

// diskOperations returns the rates of the kinds of operations that have occurred.
func (c *metricsChange) diskOperations() []ioMetricsSummary {
	list := []ioMetricsSummary{}
	for _, series := range c.to.Series[metrics.DiskOperationSeconds] {
		if durations := c.observations(metrics.DiskOperationSeconds, series); durations.Count() > 0 {
			list = append(list, ioMetricsSummary{
				Type:            series.Labels[0],
				PerSecond:       float64(durations.Count()) / c.seconds,
				BytesPerSecond:  c.rate(metrics.DiskOperationBytesTotal, series.Labels),
				AverageDuration: averageMilliseconds(durations),
			})
		}
	}
	slices.SortFunc(list, func(a, b ioMetricsSummary) int { return strings.Compare(a.Type, b.Type) })
	return list
}

// databaseMetrics returns the open databases of a snapshot, sorted by name.
func (h *handler) databaseMetrics(snapshot *metrics.Snapshot) []databaseMetrics {
	list := make([]databaseMetrics, len(snapshot.Series[metrics.DatabaseDocuments]))
	byName := make(map[string]*databaseMetrics, len(list))
	for i, series := range snapshot.Series[metrics.DatabaseDocuments] {
		list[i] = databaseMetrics{Name: series.Labels[0], Documents: int64(series.Value)}
		byName[list[i].Name] = &list[i]
	}
	each := func(name metrics.Name, apply func(d *databaseMetrics, value float64)) {
		for _, series := range snapshot.Series[name] {
			if d := byName[series.Labels[0]]; d != nil {
				apply(d, series.Value)
			}
		}
	}
	each(metrics.DatabaseSizeBytes, func(d *databaseMetrics, size float64) { d.Size += int64(size) })
	each(metrics.IndexState, func(d *databaseMetrics, _ float64) { d.Indexes++ })
	each(metrics.IndexLagSeconds, func(d *databaseMetrics, lag float64) { d.StaleIndexes += int(metrics.Bool(lag > 0)) })
	each(metrics.DatabaseStoredIndexErrors, func(d *databaseMetrics, n float64) { d.IndexErrors = int(n) })
	for _, age := range snapshot.Series[metrics.BackupUnprotectedSeconds] {
		if d := byName[age.Labels[0]]; d != nil && age.Note == "" { // this route omits paused tasks
			d.UnprotectedSec = new(age.Value)
		}
	}
	each(metrics.BackupLastProven, func(d *databaseMetrics, at float64) {
		d.LastProvenRestore = new(time.Unix(0, 0).Add(metrics.Duration(at)).Round(time.Microsecond).UTC())
	})
	for _, q := range h.executor.Running().List("") {
		if d := byName[q.Database]; d != nil {
			d.Queries++
		}
	}
	return list
}

// progressMetrics describes the write and indexing progress of a database.
type progressMetrics struct {
	CountOfDocuments int64
	LastEtag         int64
	Indexed          int64 // documents mapped by the indexes since the database was loaded
	WritesQueued     int
	Indexes          []indexProgress
}

type indexProgress struct {
	Name            string
	State           string
	Paused          bool
	Stale           bool
	Entries         int
	Errors          int
	MappedPerSecond float64
	Waiting         int64  // documents and tombstones to index, capped at 100,000 per collection
	Failure         string // the error that stopped the index; empty if there is none
}

// getLiveStats sends the progress of a database and its indexes over a WebSocket whenever it
// changes.
func (h *handler) getLiveStats(r *web.Request) error {
	db := r.DB
	var last []byte
	return h.env.ServeFeed(r, &web.Feed{Done: db.Closing(), CloseReason: web.DatabaseClosing, Poll: func(send web.SendFunc) error {
		progress, err := readDatabaseProgress(db)
		if err != nil {
			return err
		}
		text, err := json.Marshal(progress)
		if err != nil || bytes.Equal(text, last) {
			return err
		}
		last = text
		return send(text)
	}})
}

func readDatabaseProgress(db *database.DB) (progressMetrics, error) {
	s, err := db.Stats()
	if err != nil {
		return progressMetrics{}, err
	}
	p := progressMetrics{
		CountOfDocuments: s.Documents.Documents, LastEtag: s.Documents.LastEtag, Indexed: db.Indexes().MappedCount(),
		WritesQueued: s.WritesQueued, Indexes: []indexProgress{},
	}
	for _, idx := range db.Indexes().All() {
		s, err := idx.DetailedStats()
		entry := indexProgress{
			Name: s.Name, State: string(s.State), Paused: s.Paused, Stale: s.Stale, Entries: s.Entries,
			Errors: s.StoredFailures, MappedPerSecond: s.MappedPerSecond,
		}
		if s.Err != nil {
			err = s.Err
		}
		if err != nil {
			entry.Failure = err.Error()
		}
		for _, c := range s.Collections {
			entry.Waiting += c.DocumentLag + c.TombstoneLag
		}
		p.Indexes = append(p.Indexes, entry)
	}
	return p, nil
}
