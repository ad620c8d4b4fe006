package diagnosis

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// PeerService is the name under which a node serves its debug package to the other nodes.
const PeerService = "debug-package"

// The kinds of messages of PeerService.
const (
	requestMessage = 1 // a peerRequest as JSON
	fileMessage    = 2 // the name, a zero byte, and the content
	endMessage     = 3 // empty

	requestBytesMax  = 1 << 20
	fileNameBytesMax = 4 << 10
)

type peerRequest struct{ Databases []string }

// PartSource returns the parts of this node's debug package with the given databases, or with all
// open databases if none is given.
type PartSource func(databases []string) []Part

// SetPartSource sets what other nodes get. The HTTP API calls it, because most parts are the
// responses of its routes.
func (s *Service) SetPartSource(source PartSource) { s.source.Store(&source) }

// Peer is another node, with the last health report that it gossiped.
type Peer struct {
	Tag        string
	LastReport time.Time     `json:",omitzero"`
	Report     gossip.Record `json:",omitzero"`
}

// ClusterPackage describes the debug package of a cluster.
type ClusterPackage struct {
	Tag       string // of this node
	Parts     []Part // of this node
	Peers     []Peer
	Databases []string // empty means all
}

// CollectCluster is like Collect, but produces a folder for each node. It needs no leader. If a
// node fails, its folder has the files that have arrived, ErrorFile, and its last health report.
func (s *Service) CollectCluster(ctx context.Context, p ClusterPackage, sink Sink) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	sink = serialize(sink, cancel) // an error cancels ctx, so the calls below can ignore it
	var peers sync.WaitGroup
	for _, peer := range p.Peers {
		peers.Go(func() {
			folder := inFolder(peer.Tag, sink)
			if err := s.fetch(ctx, peer.Tag, peerRequest{p.Databases}, folder); err != nil {
				report, _ := json.Marshal(peer) // the report was decoded from JSON
				_ = folder(ErrorFile, errorContent(err.Error()))
				_ = folder("last-gossip.json", report)
			}
		})
	}
	_ = s.Collect(ctx, p.Parts, inFolder(p.Tag, sink))
	peers.Wait()
	return context.Cause(ctx)
}

func inFolder(tag string, sink Sink) Sink {
	return func(name string, content []byte) error { return sink(NodesDir+"/"+tag+"/"+name, content) }
}

// fetch passes the files of another node to sink. Time spent in sink does not count as silence.
func (s *Service) fetch(ctx context.Context, tag string, request peerRequest, sink Sink) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(partTimeout, func() { cancel(fault.Errorf(fault.Unavailable, "no response in time")) })
	defer silence.Stop()
	conn, err := s.opts.Dialer.Dial(ctx, tag, PeerService)
	if err != nil {
		return fmt.Errorf("connect to node %s: %w", tag, cmp.Or(context.Cause(ctx), err))
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	body, _ := json.Marshal(request) // strings always encode
	if err := conn.Send(requestMessage, body); err != nil {
		return fmt.Errorf("send the request to node %s: %w", tag, err)
	}
	for {
		kind, body, err := conn.ReceiveLimited(fileNameBytesMax + PartBytesMax)
		if err != nil {
			return fmt.Errorf("receive files from node %s: %w", tag, cmp.Or(context.Cause(ctx), err))
		}
		if kind == endMessage {
			return nil
		}
		name, content, ok := bytes.Cut(body, []byte{0})
		if kind != fileMessage || !ok || !isValidFileName(name) {
			return fault.Errorf(fault.Corrupt, "node %s sent an invalid message", tag)
		}
		silence.Stop()
		if err := sink(string(name), content); err != nil {
			return err
		}
		silence.Reset(peerSilenceMax)
	}
}

// isValidFileName reports whether a file stays inside its folder when the package is extracted.
func isValidFileName(name []byte) bool {
	return len(name) < fileNameBytesMax && fs.ValidPath(string(name)) && !bytes.ContainsRune(name, '\\')
}

// ServePeer sends this node's debug package to another node. The caller closes conn.
func (s *Service) ServePeer(ctx context.Context, conn *transport.Conn) {
	var request peerRequest
	kind, body, err := conn.ReceiveLimited(requestBytesMax)
	if err != nil || kind != requestMessage || json.Unmarshal(body, &request) != nil {
		return
	}
	parts := s.Parts()
	if source := s.source.Load(); source != nil {
		parts = (*source)(request.Databases)
	}
	err = s.Collect(ctx, parts, func(name string, content []byte) error {
		return conn.Send(fileMessage, slices.Concat([]byte(name), []byte{0}, content))
	})
	if err == nil && conn.Send(endMessage, nil) == nil {
		_, _, _ = conn.ReceiveLimited(requestBytesMax) // Wait until the peer has read everything and closes.
	}
}
