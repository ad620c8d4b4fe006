package raven

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
)

// Options holds the sources of an Exporter. All fields are required.
type Options struct {
	Sampler *sampler.Sampler
	Cluster *cluster.Cluster
	Config  config.Config

	Version, FullVersion string // of the RavenDB protocol that the server speaks
	StartedAt            time.Time
	RunningBackups       func() int
}

// Exporter provides the views of one node. Its methods are safe for concurrent use.
type Exporter struct {
	opts       Options
	addSources sync.Once
	agent      atomic.Pointer[Agent]
	requests   sync.Map // *requestCounters by *database.DB
}

// New returns an Exporter. It measures nothing until it is used.
func New(opts Options) *Exporter { return &Exporter{opts: opts} }

// View returns a view of the latest metrics. The first call waits briefly for the first
// measurements, and later calls never wait.
func (e *Exporter) View() *View { return NewView(e.history()) }

func (e *Exporter) history() *metrics.History {
	s := e.opts.Sampler
	e.addSources.Do(func() {
		const name = "RavenDB statistics"
		s.AddSource(sampler.Source{Name: name, Interval: statisticsInterval, Read: e.readNode})
		s.AddDatabaseSource(databaseSource(name, statisticsInterval, e.readDatabase))
		s.AddDatabaseSource(databaseSource("collection sizes", collectionsInterval, readCollections))
		ctx, cancel := context.WithTimeout(context.Background(), firstSampleTimeout)
		defer cancel()
		s.SampleNow(ctx)
	})
	return s.History()
}

// Agent returns the SNMP agent, or nil if none was started.
func (e *Exporter) Agent() *Agent { return e.agent.Load() }
