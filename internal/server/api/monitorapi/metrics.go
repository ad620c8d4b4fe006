package monitorapi

import (
	"bytes"
	"encoding/json"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor"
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

// ioMetricsSummary holds the rates of one kind of disk operation, summed over all open databases.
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

// metricsCache holds the latest sample of nodeMetrics, encoded as JSON. All clients share it, so
// the cost of sampling does not grow with the number of clients.
//
// prevRequests, prevCPU and prevIO are the cumulative counters as they were at that sample. The
// next sample subtracts them from the current counters to compute its rates.
type metricsCache struct {
	mu           sync.Mutex // guards the fields below, and is held while a sample is taken
	sampledAt    time.Time
	encoded      []byte
	seq          uint64 // number of samples taken
	prevRequests requestTotals
	prevCPU      monitor.CPUTimes
	prevIO       map[iometrics.Kind]iometrics.Totals
}

// getNodeMetrics returns the current metrics of the node.
func (h *handler) getNodeMetrics(r *web.Request) error {
	text, _, err := h.readMetrics()
	r.Raw(text)
	return err
}

// getLiveNodeMetrics streams the metrics of the node over a WebSocket.
func (h *handler) getLiveNodeMetrics(r *web.Request) error {
	var lastSeq uint64
	return h.env.ServeFeed(r, &web.Feed{Done: h.server.Closing(), CloseReason: web.ServerClosing, Poll: func(send web.SendFunc) error {
		text, seq, err := h.readMetrics()
		if err != nil || seq == lastSeq {
			return err
		}
		lastSeq = seq
		return send(text)
	}})
}

// readMetrics returns the latest sample as JSON, with its sequence number. It takes a new sample if
// the cached sample is older than web.FeedTiming.BatchInterval, the time between two messages on a
// WebSocket. The caller must not modify text.
func (h *handler) readMetrics() (text []byte, seq uint64, err error) {
	cache := &h.metrics
	cache.mu.Lock()
	defer cache.mu.Unlock()
	now := time.Now()
	if cache.encoded != nil && now.Sub(cache.sampledAt) < h.env.FeedTiming.BatchInterval {
		return cache.encoded, cache.seq, nil
	}
	since := cache.sampledAt
	if cache.encoded == nil {
		since = h.startedAt
	}
	metrics := nodeMetrics{Time: now.UTC(), Interval: web.Milliseconds(now.Sub(since))}
	seconds := max(now.Sub(since), time.Microsecond).Seconds()
	cache.sampleCPU(&metrics, h.monitor)
	metrics.Memory = sampleMemory(h.monitor)
	metrics.Runtime = newRuntimeMetrics(memory.TakeReading(os.DirFS("/")))
	cache.sampleRequests(&metrics.Requests, h.traffic, seconds)
	databases := h.server.OpenDatabases()
	cache.sampleIO(&metrics, databases, seconds)
	if metrics.Databases, err = h.sampleDatabases(databases); err != nil {
		return nil, 0, err
	}
	if cache.encoded, err = json.Marshal(metrics); err != nil {
		return nil, 0, err
	}
	cache.sampledAt = now
	cache.seq++
	return cache.encoded, cache.seq, nil
}

func (c *metricsCache) sampleCPU(metrics *nodeMetrics, s *monitor.Service) {
	times, _ := s.CPUTimes()
	metrics.Processor.Cores = runtime.NumCPU()
	metrics.Processor.Process, metrics.Processor.Machine = times.UsageSince(c.prevCPU)
	c.prevCPU = times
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

func sampleMemory(s *monitor.Service) memoryMetrics {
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

// sampleRequests computes the rates and latencies of the requests that finished since the previous
// sample, which was taken the given number of seconds ago. The latencies cover only the requests in
// the histogram, which leaves out WebSockets.
func (c *metricsCache) sampleRequests(metrics *requestMetrics, t *Traffic, seconds float64) {
	cur, prev := t.currentTotals(), c.prevRequests
	c.prevRequests = cur
	metrics.Running, metrics.Total, metrics.Unsecured = t.running.Load(), cur.count, t.Unsecured.Load()
	metrics.PerSecond, metrics.FailedPerSecond = float64(cur.count-prev.count)/seconds, float64(cur.failed-prev.failed)/seconds
	metrics.ReceivedPerSecond, metrics.SentPerSecond = float64(cur.receivedBytes-prev.receivedBytes)/seconds, float64(cur.sentBytes-prev.sentBytes)/seconds
	cur.histogram = cur.histogram.Since(&prev.histogram)
	timedCount := cur.histogram.Count()
	if timedCount > 0 {
		metrics.AverageDuration = web.Milliseconds(cur.duration-prev.duration) / float64(timedCount)
	}
	metrics.P50 = web.Milliseconds(cur.histogram.Quantile(0.5))
	metrics.P95 = web.Milliseconds(cur.histogram.Quantile(0.95))
	metrics.P99 = web.Milliseconds(cur.histogram.Quantile(0.99))
}

// sampleIO computes the disk I/O rates of the open databases since the previous sample, from the
// difference of their totals. When a database has been closed in the meantime, its totals drop out
// and the difference is too small, or even negative. A kind of operation whose count has not grown
// is therefore omitted, and the other values are clamped at 0.
func (c *metricsCache) sampleIO(metrics *nodeMetrics, databases []*database.DB, seconds float64) {
	cur := map[iometrics.Kind]iometrics.Totals{}
	for _, db := range databases {
		for _, env := range db.Environments() {
			for _, t := range env.IO.Totals() {
				sum := cur[t.Kind]
				sum.Count, sum.Bytes, sum.Time = sum.Count+t.Count, sum.Bytes+t.Bytes, sum.Time+t.Time
				cur[t.Kind] = sum
			}
		}
	}
	metrics.IO = []ioMetricsSummary{}
	for kind, t := range cur {
		prev := c.prevIO[kind]
		if t.Count <= prev.Count {
			continue
		}
		n := float64(t.Count - prev.Count)
		metrics.IO = append(metrics.IO, ioMetricsSummary{
			Type: kind.String(), PerSecond: n / seconds, BytesPerSecond: max(0, float64(t.Bytes-prev.Bytes)/seconds),
			AverageDuration: max(0, web.Milliseconds(t.Time-prev.Time)/n),
		})
	}
	slices.SortFunc(metrics.IO, func(a, b ioMetricsSummary) int { return strings.Compare(a.Type, b.Type) })
	c.prevIO = cur
}

func (h *handler) sampleDatabases(databases []*database.DB) ([]databaseMetrics, error) {
	list := make([]databaseMetrics, 0, len(databases))
	queries := map[string]int{}
	for _, q := range h.executor.Running().List("") {
		queries[q.Database]++
	}
	for _, db := range databases {
		s, err := db.Stats()
		if err != nil {
			continue // the database is closing
		}
		d := databaseMetrics{
			Name: db.Name(), Documents: s.Documents.Documents, Size: db.DiskBytes(), Queries: queries[db.Name()],
		}
		for _, idx := range db.Indexes().All() {
			d.Indexes++
			if s, err := idx.Stats(); err == nil {
				d.IndexErrors += s.StoredFailures
				if s.Stale {
					d.StaleIndexes++
				}
			}
		}
		h.addBackupMetrics(&d)
		list = append(list, d)
	}
	slices.SortFunc(list, func(a, b databaseMetrics) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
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

// addBackupMetrics fills in LastProvenRestore and UnprotectedSec, if the database has backup tasks.
func (h *handler) addBackupMetrics(metrics *databaseMetrics) {
	st := h.server.Cluster().State()
	if d, ok := st.Database(metrics.Name); ok && len(d.Backups) > 0 {
		status := h.backups.SavedStatus(st, d)
		if metrics.LastProvenRestore = web.NilIfZero(status.LastProven); !status.Unknown {
			if span, ok := status.UnprotectedDuration(); ok {
				metrics.UnprotectedSec = new(span.Seconds())
			}
		}
	}
}
