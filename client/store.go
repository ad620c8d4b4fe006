package client

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/client/internal/background"
	"github.com/rookerydb/rookery/client/internal/hilo"
	"github.com/rookerydb/rookery/client/internal/httpcache"
	"github.com/rookerydb/rookery/client/internal/liveness"
	"github.com/rookerydb/rookery/client/internal/speedtest"
)

// A Store is a client for one database of a cluster. It is safe for concurrent use by multiple
// goroutines. A program should open one Store for each database and reuse it.
type Store struct {
	config       Config
	nodes        *nodeSelector
	cache        *httpcache.Cache
	goroutines   *background.Group
	keyTransport *KeyTransport // nil if Config.Key is empty

	writers writerPool
	probes  *liveness.Tracker
	speed   speedtest.Tester

	raftIndex    atomic.Int64  // highest Raft index that the store has seen
	sessionCount atomic.Uint64 // counts sessions, for RoundRobin
	refreshing   atomic.Bool   // a topology refresh is in progress

	hilo hilo.Generator
}

// Open returns a Store for the database c.Database. It contacts the cluster to discover the nodes
// that hold the database. The caller should call [Store.Close] when finished.
//
// Open succeeds even if the database does not exist, so that the store can be used to call
// [Store.CreateDatabase]. If no node responds, the error is a [*NodesDownError].
func Open(ctx context.Context, c Config) (*Store, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, err
	}
	var keys *KeyTransport
	if c.Key != "" {
		if keys, err = newKeyTransport(c.Key, c.HTTPClient.Do); err != nil {
			return nil, err
		}
	}
	s := &Store{
		config: c, keyTransport: keys, nodes: newNodeSelector(seedTopology(c)), cache: httpcache.New(c.CacheBytes),
		goroutines: background.NewGroup(),
	}
	s.probes = liveness.NewTracker()
	if c.Database == "" {
		return s, nil
	}
	if err := s.refreshTopology(ctx); err != nil && !is[*DatabaseMissingError](err) {
		s.goroutines.Close()
		return nil, err
	}
	return s, nil
}

// Close returns unused ranges of IDs to the server, and stops the store's goroutines. Afterwards,
// requests from the store and its sessions fail with [ErrClosed]. Close may be called more than
// once.
func (s *Store) Close(ctx context.Context) error {
	if s.goroutines.IsClosed() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, releaseRangesTimeout)
	defer cancel()
	err := s.hilo.ReleaseAll(ctx, s.releaseRange)
	if s.goroutines.Close() {
		s.config.HTTPClient.CloseIdleConnections()
	}
	if is[*DatabaseMissingError](err) || errors.Is(err, ErrClosed) {
		return nil // the ranges cannot be returned, which is harmless
	}
	return err
}

// SessionOptions configures one session, overriding the store's [Config].
type SessionOptions struct {
	MaxRequests   int  // 0 means Config.MaxRequests; negative means no limit
	LastWriteWins bool // disables optimistic concurrency, so saves overwrite concurrent changes
	Untracked     bool // loads and queries return values that the session does not track
	// ClusterWide makes SaveChanges a cluster-wide transaction. It fails if another cluster-wide
	// session, on any node, has changed the same documents or compare-exchange values. Cluster-wide
	// transactions are slower, and can write only documents and compare-exchange values.
	ClusterWide bool
	// Replicas is the number of other nodes that must have stored the changes before SaveChanges
	// returns. With the value Majority, SaveChanges waits until more than half of the database's
	// nodes have them.
	//
	// ReplicasTimeout limits the wait; zero means 15 seconds. If it expires, SaveChanges returns a
	// *TimeoutError, but the changes have been saved and will reach the other nodes later.
	Replicas        int
	ReplicasTimeout time.Duration
	// WaitForIndexes is how long SaveChanges waits for the indexes on its node to process the
	// changes. Zero means that it does not wait. If the time expires, SaveChanges returns a
	// *TimeoutError, but the changes have been saved.
	WaitForIndexes time.Duration
	// RoutingKey routes the reads and writes of all sessions with the same key, such as the name of
	// a tenant, to the same node for as long as that node is healthy. This spreads writes over the
	// cluster without causing conflicts. RoutingKey takes precedence over Config.ReadBalance.
	RoutingKey string
	// After is the result of Session.Position for an earlier session. If it is set, the new session
	// is served only by nodes that have the earlier session's writes.
	After string
}

// Majority is the value of [SessionOptions.Replicas] that makes a save wait for a majority of the
// database's nodes.
const Majority = -1

// Session returns a new session with the default options. It does not contact the server, and the
// session does not need to be closed.
func (s *Store) Session() *Session { return s.SessionWith(SessionOptions{}) }

// SessionWith is like [Store.Session] but takes options.
func (s *Store) SessionWith(o SessionOptions) *Session {
	if o.MaxRequests == 0 {
		o.MaxRequests = s.config.MaxRequests
	}
	o.LastWriteWins = o.LastWriteWins || s.config.LastWriteWins
	session := &Session{store: s, options: o, readRoute: s.readRoute(), position: o.After}
	session.Clear()
	return session
}

// observeRaftIndex records the Raft index of a cluster command. Later requests carry the highest
// such index, so that the node that serves them has applied the command too.
func (s *Store) observeRaftIndex(index int64) {
	for {
		known := s.raftIndex.Load()
		if index <= known || s.raftIndex.CompareAndSwap(known, index) {
			return
		}
	}
}

// get sends a GET request for a path below the database.
func (s *Store) get(ctx context.Context, path string) (*response, error) {
	return s.do(ctx, &call{method: http.MethodGet, path: path, effect: readOnly})
}
