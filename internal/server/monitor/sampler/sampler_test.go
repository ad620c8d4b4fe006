package sampler_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
)

func newSampler() *sampler.Sampler {
	return sampler.New(sampler.Options{Replicas: slices.Values([]*replica.Replica{}), Now: time.Now})
}

// countReads returns a source whose value is the number of its reads.
func countReads(name metrics.Name, interval time.Duration) sampler.Source {
	var reads float64
	return sampler.Source{Name: string(name), Interval: interval, Read: func(out *metrics.Snapshot) {
		reads++
		out.AddValue(name, metrics.Labels{}, reads)
	}}
}

func TestSampler_HangingSourceKeepsValuesAndDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, disk, release := newSampler(), countReads("disk", 0), make(chan struct{}, 1)
		release <- struct{}{} // the first read succeeds
		s.AddSource(sampler.Source{Name: "disk", Read: func(out *metrics.Snapshot) {
			disk.Read(out)
			<-release
		}})
		s.AddSource(countReads("often", 0))
		s.AddSource(countReads("rarely", 4*time.Second))
		go s.Run(t.Context())
		wantValues := func(want ...float64) {
			t.Helper()
			latest := s.History().Latest()
			got := []float64{latest.Sum("disk"), latest.Sum("often"), latest.Sum("rarely"), latest.Sum(metrics.SourceAgeSeconds)}
			if !slices.Equal(got, want) {
				t.Errorf("reads of the three sources, and the age = %v, want %v", got, want)
			}
		}
		<-time.After(9500 * time.Millisecond)
		wantValues(1, 10, 3, 8)
		close(release)
		<-time.After(time.Second)
		wantValues(3, 11, 3, 0)
	})
}

func TestSampler_HookChangesOnlyItsSnapshotAndForcesSample(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSampler()
		s.AddSource(countReads("reads", 0))
		s.BeforePublish(func(h *metrics.History, next *metrics.Snapshot) bool {
			if h.Latest().Sum("reads") != 2 {
				return false
			}
			next.SetNote(metrics.SourceAgeSeconds, metrics.Labels{}, "second")
			return true
		})
		var published []*metrics.History
		s.AfterPublish(func(h *metrics.History, _ bool) { published = append(published, h) })
		for range 3 {
			s.Refresh(t.Context())
			<-time.After(time.Second)
		}
		for i, want := range []string{"", "second", ""} {
			if got, _ := published[i].Latest().Find(metrics.SourceAgeSeconds, metrics.Labels{}); got.Note != want {
				t.Errorf("note in snapshot %d = %q, want %q", i, got.Note, want)
			}
		}
		if got := len(s.History().Times()); got != 2 {
			t.Errorf("%d samples, want the first and the forced one", got)
		}
	})
}
