package raven

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/export/snmp"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// stateName is the name of the agent's file in the data directory.
const stateName = "snmp"

// AgentOptions holds the dependencies of an Agent. All are required.
type AgentOptions struct {
	FS     vfs.FS    // holds the data directory
	Random io.Reader // cryptographically secure
	Now    func() time.Time
	Logger *slog.Logger
}

// Agent serves the fields and alerts of a node over SNMP. Its methods are safe for concurrent use.
type Agent struct {
	opts       AgentOptions
	exporter   *Exporter
	statePath  string
	alertsRoot snmp.OID
	conn       *net.UDPConn
	state      atomic.Pointer[snmp.State] // has been saved
	sampled    chan struct{}              // signals a new sample; capacity 1
	closing    chan struct{}
	goroutines sync.WaitGroup
	close      func() error // calls shutDown once

	mu          sync.Mutex
	tree        snmp.Tree
	treeVersion treeVersion
}

// treeVersion identifies the inputs of a tree.
type treeVersion struct {
	sampledAt int64
	state     *snmp.State
}

// StartAgent starts the agent that the settings Monitoring.Snmp.* describe. The caller must close it.
func (e *Exporter) StartAgent(opts AgentOptions) (*Agent, error) {
	c := &e.opts.Config
	a := &Agent{
		opts:      opts,
		exporter:  e,
		statePath: path.Join(c.DataDir, stateName),
		sampled:   make(chan struct{}, 1),
		closing:   make(chan struct{}),
	}
	a.close = sync.OnceValue(a.shutDown)
	address, err := c.SNMPAddress()
	if err != nil {
		return nil, err
	}
	if a.alertsRoot, err = parseAlertsRoot(c.SNMP.Root); err != nil {
		return nil, err
	}
	if a.conn, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(address)); err != nil {
		return nil, fmt.Errorf("%w: check Monitoring.Snmp.Address and Monitoring.Snmp.Port", err)
	}
	engine, err := a.bootEngine(c)
	if err != nil {
		return nil, errors.Join(err, a.Close())
	}
	e.opts.Sampler.AfterPublish(a.sampleNotifier())
	a.goroutines.Go(a.runNumbering)
	a.goroutines.Go(func() { engine.Serve(a.conn) })
	e.agent.Store(a)
	return a, nil
}

// bootEngine loads the state, and returns the protocol engine.
func (a *Agent) bootEngine(c *config.Config) (*snmp.Agent, error) {
	v2c, v3, err := c.SNMPVersions()
	if err != nil {
		return nil, err
	}
	access := snmp.Access{
		V2c: v2c, Community: c.SNMP.Community,
		V3: v3, User: c.SNMP.User, SkipTimeWindow: c.SNMP.SkipTimeWindow,
		AuthProtocol: c.SNMP.AuthProtocol, AuthPassword: c.SNMP.AuthPassword,
		PrivacyProtocol: c.SNMP.PrivacyProtocol, PrivacyPassword: c.SNMP.PrivacyPassword,
	}
	var salt [8]byte
	if _, err := io.ReadFull(a.opts.Random, salt[:]); err != nil {
		return nil, err
	}
	state, err := snmp.Boot(a.opts.FS, a.statePath, a.opts.Random)
	if err != nil {
		return nil, err
	}
	a.state.Store(state)
	return snmp.NewAgent(snmp.Options{
		Access: access, EngineID: state.EngineID, Boots: state.Boots, Salt: binary.BigEndian.Uint64(salt[:]),
		Tree: a.Tree, Now: a.opts.Now, Logger: a.opts.Logger,
	})
}

// sampleNotifier returns a hook for the sampler that signals a.sampled.
func (a *Agent) sampleNotifier() func(*metrics.History, bool) {
	var previous int64
	return func(h *metrics.History, _ bool) {
		if lastSampleAt(h) == previous {
			return
		}
		previous = lastSampleAt(h)
		select {
		case a.sampled <- struct{}{}:
		default:
		}
	}
}

// lastSampleAt returns the time of the last sample in Unix nanoseconds, or 0.
func lastSampleAt(h *metrics.History) int64 {
	times := h.Times()
	if len(times) == 0 {
		return 0
	}
	return times[len(times)-1].UnixNano()
}

// runNumbering numbers new databases and indexes after each sample, until Close.
func (a *Agent) runNumbering() {
	failed := false
	for {
		err := a.assignNumbers()
		if err != nil && !failed {
			a.opts.Logger.Warn("failed to save the SNMP numbers of new databases or indexes", "err", err)
		}
		failed = err != nil
		select {
		case <-a.sampled:
		case <-a.closing:
			return
		}
	}
}

// assignNumbers publishes a number only after it is durable, so that an OID never identifies
// another object after a crash.
func (a *Agent) assignNumbers() error {
	current := a.state.Load()
	next := current.WithNames(a.exporter.View().indexNames())
	if next == current {
		return nil
	}
	if err := next.Save(a.opts.FS, a.statePath); err != nil {
		return err
	}
	a.state.Store(next)
	return nil
}

// Tree returns the variables of the agent. A walk takes many requests, so the result is reused until
// the next sample of the history.
func (a *Agent) Tree() snmp.Tree {
	h := a.exporter.history()
	version := treeVersion{sampledAt: lastSampleAt(h), state: a.state.Load()}
	a.mu.Lock()
	defer a.mu.Unlock()
	if version != a.treeVersion {
		a.tree = NewView(h).tree(version.state.Databases, a.alertsRoot)
		a.treeVersion = version
	}
	return a.tree
}

// Catalog returns the OIDs of all fields.
func (a *Agent) Catalog() Catalog { return a.exporter.View().catalog(a.state.Load().Databases) }

// Addr returns the address on which the agent listens.
func (a *Agent) Addr() net.Addr { return a.conn.LocalAddr() }

// Close stops the agent and waits for its goroutines. Later calls return the same result.
func (a *Agent) Close() error { return a.close() }

func (a *Agent) shutDown() error {
	close(a.closing)
	err := a.conn.Close()
	a.goroutines.Wait()
	return err
}
