package board

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/statusboard/report"
)

// ErrRejected is wrapped by the error for a report that is invalid or exceeds a limit.
var ErrRejected = errors.New("report rejected")

const (
	jobPrefix    = "jobs/"
	metricPrefix = "metrics/"
	statusID     = "status"
)

// A job is the document that holds the latest builds with one name.
type job struct {
	Name    string
	Builds  []report.Build // oldest first; never empty
	Updated time.Time
}

// A metric is the document that owns the time series of one chart.
type metric struct {
	report.Metric
	Subjects []string // The points of Subjects[i] are in the time series seriesName(i).
	Updated  time.Time
}

// status is a document that every report rewrites. Viewers watch it, and so get one notification
// for each report instead of one for each sample.
type status struct{ Updated time.Time }

// IDs and series names are case-insensitive and reserve some characters, so they are not made of
// the names in a report.
func jobID(name string) string        { return jobPrefix + hash(name) }
func metricID(m report.Metric) string { return metricPrefix + hash(m.Group, m.Name, m.Unit) }
func seriesName(subject int) string   { return "Line" + strconv.Itoa(subject) }

func hash(names ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", names))
	return fmt.Sprintf("%x", sum[:12])
}

// A Board records and loads reports. It is safe for concurrent use.
type Board struct {
	store *client.Store
	now   func() time.Time

	// busy is a semaphore that admits one report or one page at a time. Each reads all jobs and
	// metrics, so this bounds memory, and a page never shows half of a report.
	busy chan struct{}
}

// New returns a board that must be the only writer of store's database.
func New(store *client.Store, now func() time.Time) *Board {
	return &Board{store: store, now: now, busy: make(chan struct{}, 1)}
}

func (b *Board) acquire(ctx context.Context) error {
	select {
	case b.busy <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (b *Board) release() { <-b.busy }

// Record stores r and deletes the data that is no longer retained, in one transaction. If it
// returns nil, the report is durable.
func (b *Board) Record(ctx context.Context, r report.Report) error {
	if err := r.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	if err := b.acquire(ctx); err != nil {
		return err
	}
	defer b.release()

	s := b.store.Session()
	if err := b.updateJobs(ctx, s, r.Build); err != nil {
		return err
	}
	if err := b.updateMetrics(ctx, s, r.Samples); err != nil {
		return err
	}
	if err := s.Store(ctx, &status{Updated: b.now()}, statusID, client.Overwrite()); err != nil {
		return err
	}
	return s.SaveChanges(ctx)
}

// updateJobs adds build, if it is not nil, and deletes idle jobs.
func (b *Board) updateJobs(ctx context.Context, s *client.Session, build *report.Build) error {
	jobs, err := loadCollection[job](ctx, s, jobPrefix)
	if err != nil {
		return err
	}
	if build != nil {
		j, err := jobs.loadOrStore(ctx, jobID(build.Job), &job{Name: build.Job})
		if err != nil {
			return err
		}
		j.Updated = b.now()
		j.addBuild(*build)
	}
	return jobs.prune(jobsMax, func(j *job) bool { return b.now().Sub(j.Updated) > idleMax })
}

func (j *job) addBuild(build report.Build) {
	j.Builds = slices.DeleteFunc(j.Builds, func(old report.Build) bool { return old.Time.Equal(build.Time) })
	j.Builds = append(j.Builds, build)
	slices.SortFunc(j.Builds, func(a, b report.Build) int { return a.Time.Compare(b.Time) })
	j.Builds = j.Builds[max(0, len(j.Builds)-buildsMax):]
}

// A seriesKey identifies a time series.
type seriesKey struct{ documentID, name string }

// updateMetrics adds samples, and deletes idle metrics.
func (b *Board) updateMetrics(ctx context.Context, s *client.Session, samples []report.Sample) error {
	metrics, err := loadCollection[metric](ctx, s, metricPrefix)
	if err != nil {
		return err
	}
	added := map[string][]report.Sample{} // by document ID
	for _, sample := range samples {
		id := metricID(sample.Metric)
		m, err := metrics.loadOrStore(ctx, id, &metric{Metric: sample.Metric})
		if err != nil {
			return err
		}
		m.Updated = b.now()
		if !slices.Contains(m.Subjects, sample.Subject) {
			m.Subjects = append(m.Subjects, sample.Subject)
		}
		if len(m.Subjects) > subjectsMax {
			return fmt.Errorf("%w: metric %q would have more than %d subjects", ErrRejected, m.Name, subjectsMax)
		}
		added[id] = append(added[id], sample)
	}
	if err := metrics.prune(metricsMax, func(m *metric) bool { return b.now().Sub(m.Updated) > idleMax }); err != nil {
		return err
	}
	for id, samples := range added {
		if err := b.appendSamples(ctx, s, metrics.byID[id], samples); err != nil {
			return err
		}
	}
	return nil
}

// appendSamples adds samples to the time series of m.
//
// A series holds one entry for each millisecond. If another commit has the time of a sample, as is
// usual for imported dates, the sample moves to the next millisecond that is free or has its own
// commit. All lines of m count, so that the points of one commit stay above each other.
func (b *Board) appendSamples(ctx context.Context, s *client.Session, m *metric, samples []report.Sample) (err error) {
	id := metricID(m.Metric)
	stored := make([][]client.Entry, len(m.Subjects))
	commits := commitsByTime{}
	for subject := range stored {
		if stored[subject], err = b.loadSeries(ctx, seriesKey{id, seriesName(subject)}); err != nil {
			return err
		}
		for _, e := range stored[subject] {
			commits[e.At.UnixMilli()] = e.Tag
		}
	}
	added := map[int][]client.Entry{}
	for _, sample := range samples {
		subject := slices.Index(m.Subjects, sample.Subject)
		at := commits.reserve(sample.Time, sample.Commit)
		added[subject] = append(added[subject], client.Entry{At: at, Values: []float64{sample.Value}, Tag: sample.Commit})
	}
	for subject, entries := range added {
		if err := appendEntries(s, seriesKey{id, seriesName(subject)}, stored[subject], entries); err != nil {
			return err
		}
	}
	return nil
}

// commitsByTime holds the commits of a chart by Unix time in milliseconds.
type commitsByTime map[int64]string

// reserve assigns to commit the first time at or after t that no other commit has, and returns it.
func (c commitsByTime) reserve(t time.Time, commit string) time.Time {
	for ms := t.UnixMilli(); ; ms++ {
		if other, ok := c[ms]; !ok || other == commit {
			c[ms] = commit
			return time.UnixMilli(ms).UTC()
		}
	}
}

// appendEntries adds entries to a series, and deletes all but its newest pointsMax entries. The
// server's retention policies go by age, which would not bound the size of a busy series.
func appendEntries(s *client.Session, key seriesKey, stored, entries []client.Entry) error {
	series := s.TimeSeries(key.documentID, key.name)
	if err := series.AppendEntries(entries...); err != nil {
		return err
	}
	times := distinctTimes(append(stored, entries...))
	if excess := len(times) - pointsMax; excess > 0 {
		return series.Delete(time.Time{}, times[excess-1])
	}
	return nil
}

// loadSeries returns all entries of a series, oldest first. It uses a session of its own, because a
// session allows only a few requests.
func (b *Board) loadSeries(ctx context.Context, key seriesKey) ([]client.Entry, error) {
	series := b.store.Session().TimeSeries(key.documentID, key.name)
	return client.All(series.Range(ctx, time.Time{}, time.Time{}))
}

// distinctTimes returns the times of entries in ascending order, at the precision of a time series.
func distinctTimes(entries []client.Entry) []time.Time {
	times := make([]time.Time, len(entries))
	for i, e := range entries {
		times[i] = e.At.Truncate(time.Millisecond)
	}
	slices.SortFunc(times, time.Time.Compare)
	return slices.CompactFunc(times, time.Time.Equal)
}
