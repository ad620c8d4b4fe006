package server

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// startTelling has this node tell the others how it is, until ctx ends. One goroutine looks, another one speaks: a disk that hangs stops the first, and the second says so.
func (s *Server) startTelling(ctx context.Context) {
	var latest atomic.Pointer[look]
	latest.Store(&look{at: s.now(), record: peers.Record{Started: s.startedAt.UTC(), Version: s.version}})
	s.follows.Go(func() {
		l := looker{server: s, at: s.now(), databases: map[string]seen{}}
		l.times, _ = s.ProcessorTimes()
		for everySecond(ctx, nil) {
			latest.Store(&look{at: s.now(), record: l.record()})
		}
	})
	s.follows.Go(func() {
		for again := true; again; again = everySecond(ctx, s.news) {
			l := latest.Load()
			r := l.record
			if took := s.now().Sub(l.at); took > stuckAfter {
				r.Problems = append(slices.Clip(r.Problems), peers.Problem{Kind: peers.SlowDisk, Hangs: true, Text: fmt.Sprintf("The disk has not responded for %v.", took.Round(time.Second))})
			} else if err := s.DiskProblem(); err != nil {
				r.Problems = append(slices.Clip(r.Problems), peers.Problem{Kind: peers.SlowDisk, Hangs: true, Text: err.Error()})
			}
			r.Unreached = s.cutNodes()
			r.CatchingUp = s.catchUps()
			if err := s.cluster.Tell(r); err != nil {
				s.log.Error("failed to tell other nodes the state of this one", "err", err)
				return
			}
			if len(r.CatchingUp) > 0 {
				s.cluster.TellLeader()
			}
		}
	})
}

// everySecond waits for the time to tell, or for news. It is false when ctx ends.
func everySecond(ctx context.Context, news <-chan struct{}) bool {
	timer := time.NewTimer(tellEvery)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-news:
		return true
	case <-ctx.Done():
		return false
	}
}

// look is how this node was at a time.
type look struct {
	at     time.Time
	record peers.Record
}

// looker finds out how this node is.
type looker struct {
	server    *Server
	at        time.Time // of the last look
	requests  uint64
	times     ProcessorTimes
	databases map[string]seen // those that were open, by name
	slow      uint64          // disk operations that took too long, since they began to
	slowAt    time.Time       // of the last one
}

// seen is what is known of an open database. It is read again when there was a commit.
type seen struct {
	tx     storage.TxID
	slowIO uint64
	peers.Database
}

func (l *looker) record() peers.Record {
	s, now := l.server, l.server.now()
	r := peers.Record{Started: s.startedAt.UTC(), Version: s.version}
	if err := s.cluster.Failed(); err != nil {
		r.Problems = append(r.Problems, peers.Problem{Kind: peers.LogFailed, Text: err.Error()})
	}
	if err := s.cluster.Excluded(); err != nil {
		r.Problems = append(r.Problems, peers.Problem{Kind: peers.Excluded, Text: err.Error()})
	}
	l.readDatabases(&r)
	if of := s.backupProblems.Load(); of != nil {
		r.Problems = append(r.Problems, *of...)
	}
	if l.slow > 0 && now.Sub(l.slowAt) < slowShownFor {
		r.Problems = append(r.Problems, peers.Problem{Kind: peers.SlowDisk, Text: fmt.Sprintf("%d disk operations took longer than %v.", l.slow, s.config.Storage.SlowIOAfter)})
	} else {
		l.slow = 0
	}
	status := s.memory.Status()
	if status.Severity != memory.Normal {
		r.Problems = append(r.Problems, peers.Problem{Kind: peers.LowMemory, Text: fmt.Sprintf("%d MiB of memory are available.", status.AvailableBytes>>20)})
	}
	times, _ := s.ProcessorTimes()
	r.Load.CPU, r.Load.MachineCPU = times.SharesSince(l.times)
	requests := s.requests.Load()
	r.Load.RequestsPerSecond = float64(requests-l.requests) / max(now.Sub(l.at), time.Millisecond).Seconds()
	r.Load.MemoryBytes, r.Load.AvailableBytes = memory.ReadNow(os.DirFS("/")).ResidentBytes, status.AvailableBytes
	l.at, l.times, l.requests = now, times, requests
	return r
}

// readDatabases looks at the databases of this node, in the order of their names.
func (l *looker) readDatabases(r *peers.Record) {
	open := map[string]seen{}
	for key, u := range l.server.directory.Load().units {
		if key != state.Key(u.record.Name) || u.record.Deletion != state.NotDeleting { // each unit may stand there twice
			continue
		}
		select {
		case <-u.settled:
		default:
			continue
		}
		name := u.record.Name
		if u.db == nil {
			if !u.record.Disabled && u.offline == nil {
				r.Problems = append(r.Problems, peers.Problem{Kind: peers.DatabaseFailed, Database: name, Text: u.err.Error()})
			}
			continue
		}
		if p, ok := problemOf(u); ok {
			r.Problems = append(r.Problems, p)
		}
		d, err := l.read(u, r)
		if err != nil {
			continue // it is being closed, or has failed, which is a problem already
		}
		open[name] = d
		r.Databases = append(r.Databases, d.Database)
	}
	l.databases = open
	slices.SortFunc(r.Databases, func(a, b peers.Database) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(r.Problems, func(a, b peers.Problem) int { return cmp.Compare(a.Database, b.Database) })
}

// problemOf says why an open database takes no writes.
func problemOf(u *unit) (peers.Problem, bool) {
	err := u.db.Failed()
	if err == nil && u.db.Refused() != nil {
		err = u.db.CanWrite() // finds out whether there is room again
	}
	if err == nil {
		return peers.Problem{}, false
	}
	p := peers.Problem{Kind: peers.DatabaseFailed, Database: u.record.Name, Text: err.Error()}
	if storage.IsDiskFull(err) {
		p.Kind = peers.DiskFull
	}
	return p, true
}

// read returns what is told of an open database, and adds to the load of the node.
func (l *looker) read(u *unit, r *peers.Record) (d seen, err error) {
	stats := u.db.StorageStats()
	d, known := l.databases[u.record.Name]
	if known && stats.SlowIO > d.slowIO {
		l.slow, l.slowAt = l.slow+stats.SlowIO-d.slowIO, l.server.now()
	}
	if !known || stats.Tx != d.tx {
		now, err := u.db.Stats()
		if err != nil {
			return d, err
		}
		d = seen{tx: stats.Tx, Database: peers.Database{Name: u.record.Name, Etag: now.Documents.LastEtag, Documents: now.Documents.Documents}}
		if err := u.links.Measure(); err != nil {
			return d, err
		}
	}
	d.slowIO, d.Links = stats.SlowIO, nil
	r.Load.PendingWrites += u.db.WritesQueued()
	for _, s := range u.links.States() {
		link := peers.Link{To: s.Tag, IsDown: !s.Connected, Items: s.Behind.Items, Bytes: s.Behind.Bytes, Lag: s.Behind.For}
		link.Relays = s.Relays
		if s.Err != nil {
			link.Error = s.Err.Error()
		}
		d.Links = append(d.Links, link)
	}
	return d, nil
}
