package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// keyService is the name of the peer service that sends the key of an encrypted database to a node
// with a replica of it. It requires mutual TLS. See ADR 0067.
const keyService = "database key"

// Message kinds of keyService.
const (
	keyRequest     = iota + 1 // request: the database's ID and name, separated by a space
	keyFound                  // response: the key
	keyNone                   // response: the node has neither a key nor data
	keyUnavailable            // response: the node may have a key, but cannot send it now
)

// obtainSharedKey fetches the key of a database from another node and stores it. If all other
// replicas confirm that they have no key, the member with the lowest tag creates it, and the other
// nodes fetch it from that member.
//
// obtainSharedKey retries for up to keyWaitMax. A node without TLS fails at once, because keys are
// sent only over mutual TLS. In both cases, the error wraps a *keyring.KeyMissingError.
func (s *Server) obtainSharedKey(ctx context.Context, record *state.Database, db keyring.Database) (*secret.Sealed, error) {
	manualHint := fmt.Errorf("store it on this node too (POST /admin/secrets?name=%s): %w", record.Name,
		&keyring.KeyMissingError{Name: record.Name})
	if s.security == nil {
		return nil, fmt.Errorf("replicas of an encrypted database need the same key, so %w", manualHint)
	}
	waitCtx, cancel := context.WithTimeout(ctx, keyWaitMax)
	defer cancel()
	retry := time.NewTicker(unlockRetryInterval)
	defer retry.Stop()
	for {
		key, unknown := s.requestKeyFromPeers(waitCtx, record)
		members := record.Topology.Members
		switch {
		case key != nil:
			defer clear(key[:])
			if err := s.keys.Store(ctx, db, key); err != nil {
				return nil, err
			}
			return s.keys.Load(ctx, db)
		case len(unknown) == 0 && len(members) > 0 && slices.Min(members) == s.NodeTag():
			return s.keys.Create(ctx, db)
		}
		select {
		case <-retry.C:
		case <-waitCtx.Done():
			others := slices.DeleteFunc(slices.Clone(record.Topology.Nodes()), func(tag string) bool { return tag == s.NodeTag() })
			return nil, fmt.Errorf("no other replica has sent its key yet, so start node %s, or %w", strings.Join(others, ", "), manualHint)
		}
	}
}

// requestKeyFromPeers requests the key from all other replicas concurrently. key is nil if none of
// them sent it. The second result lists the nodes that may have a key but have not sent it.
func (s *Server) requestKeyFromPeers(ctx context.Context, record *state.Database) (key *[secret.KeyBytes]byte, unknown []string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, node := range s.cluster.State().Nodes {
		if _, leaving := record.Topology.LeavingReplica(node.Tag); node.Tag == s.NodeTag() || !leaving && !record.Topology.Has(node.Tag) {
			continue
		}
		wg.Go(func() {
			kind, body := s.requestKeyFromNode(ctx, node.Tag, record)
			defer clear(body)
			mu.Lock()
			defer mu.Unlock()
			if kind == keyFound && len(body) == secret.KeyBytes && key == nil {
				key = new([secret.KeyBytes]byte(body))
				cancel()
			} else if kind != keyNone {
				unknown = append(unknown, node.Tag)
			}
		})
	}
	wg.Wait()
	return key, unknown
}

// requestKeyFromNode requests the key from the node with the given tag, and returns the kind and
// the body of its response. If the request fails, the kind is keyUnavailable.
func (s *Server) requestKeyFromNode(ctx context.Context, tag string, record *state.Database) (kind byte, body []byte) {
	conn, err := s.cluster.Dial(ctx, tag, keyService)
	if err != nil {
		return keyUnavailable, nil
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err = conn.Send(keyRequest, []byte(record.ID+" "+record.Name)); err == nil {
		kind, body, err = conn.Receive()
	}
	if err != nil {
		return keyUnavailable, nil
	}
	return kind, body
}

// sendKey handles a connection to keyService.
func (s *Server) sendKey(ctx context.Context, conn *transport.Conn) {
	kind, body, err := conn.Receive()
	if err != nil || kind != keyRequest || !s.config.Secured() {
		return
	}
	id, name, _ := strings.Cut(string(body), " ")
	kind, body = s.keyForPeer(ctx, conn.Peer.RaftID, id, name)
	defer clear(body)
	if conn.Send(kind, body) == nil {
		_, _, _ = conn.Receive() // wait until the peer has read the response and closes
	}
}

// keyForPeer returns the response to a key request from the node with the given Raft ID. Only a
// node in the topology of the database gets the key.
func (s *Server) keyForPeer(ctx context.Context, raftID uint64, databaseID, name string) (kind byte, key []byte) {
	st := s.cluster.State()
	node, inCluster := st.NodeByID(raftID)
	for d := range st.AllDatabases() {
		if !inCluster || d.ID != databaseID || d.Name != name || !d.Encrypted || !d.Topology.Has(node.Tag) {
			continue
		}
		db := keyring.Database{Name: d.Name, ID: d.ID, Dir: s.layout.database(d.Name)}
		sealed, err := s.keys.Load(ctx, db)
		if err == nil {
			defer sealed.Destroy()
			defer sealed.Close()
			return keyFound, slices.Clone(sealed.Open()[:])
		}
		_, missing := errors.AsType[*keyring.KeyMissingError](err)
		if _, err := s.fs.Stat(path.Join(db.Dir, storage.DataFileName)); missing && errors.Is(err, fs.ErrNotExist) {
			return keyNone, nil
		}
	}
	return keyUnavailable, nil
}
