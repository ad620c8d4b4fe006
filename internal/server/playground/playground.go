package playground

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
)

// Options configures a Playground. All fields are required.
type Options struct {
	Config config.Config
	FS     vfs.FS // ignored if Config.RunInMemory is set
	Now    func() time.Time
	Logger *slog.Logger
}

// Playground enforces the limits of one node. It is safe for concurrent use.
type Playground struct {
	limits  config.Playground
	now     func() time.Time
	log     *slog.Logger
	dirLock io.Closer // nil if the data is in memory
	clients clientTable

	proposalSlot chan struct{} // holds an element while a visitor's command is checked and applied
	commandBytes atomic.Int64  // size of the visitors' commands since the last reset

	stopResets context.CancelFunc
	resetLoop  sync.WaitGroup

	mu        sync.Mutex // guards the fields below
	period    *period
	nextReset time.Time
}

// Open claims the data directory, and erases what an earlier playground left there. It returns the
// configuration with which to open the server: that has its own data directory, and allows no
// outgoing connections. The caller must call Close after it has closed the server.
func Open(o Options) (*Playground, config.Config, error) {
	c := o.Config
	p := &Playground{
		limits:       c.Playground,
		now:          o.Now,
		log:          o.Logger,
		proposalSlot: make(chan struct{}, 1),
		stopResets:   func() {},
		period:       newPeriod(),
	}
	if !c.RunInMemory {
		var err error
		if p.dirLock, err = claimDirectory(o.FS, c.DataDir); err != nil {
			return nil, c, fmt.Errorf("use %s for a playground: %w", c.DataDir, err)
		}
	}
	c.DataDir = path.Join(c.DataDir, dataName)
	c.Backup.WarnUnprovenAfter = 0 // Visitors cannot make backups.
	refusal := Deny("an outgoing connection")
	c.EgressPolicy.Resolve = func(context.Context, string) ([]netip.Addr, error) { return nil, refusal }
	c.EgressPolicy.Connect = func(context.Context, string, string) (net.Conn, error) { return nil, refusal }
	return p, c, nil
}

// Close unlocks the directory. It does nothing if p is nil.
func (p *Playground) Close() error {
	if p == nil || p.dirLock == nil {
		return nil
	}
	return p.dirLock.Close()
}

// Status describes a playground to its visitors.
type Status struct {
	NextReset        time.Time
	ResetInMs        int64 // relative, so that the visitor's clock does not matter
	MaxDatabases     int
	MaxDatabaseBytes int64
	MaxBodyBytes     int64
}

// Status returns the time until the next reset, and the main limits.
func (p *Playground) Status() Status {
	now := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	return Status{
		NextReset:        p.nextReset.UTC(),
		ResetInMs:        max(0, p.nextReset.Sub(now).Milliseconds()),
		MaxDatabases:     p.limits.DatabasesMax,
		MaxDatabaseBytes: p.limits.DatabaseBytesMax,
		MaxBodyBytes:     p.limits.BodyBytesMax,
	}
}

// Deny returns the error for a feature that a playground does not offer.
func Deny(feature string) error {
	return fault.Errorf(fault.Forbidden, "%s is not allowed in the playground: run your own server to try it", feature)
}
