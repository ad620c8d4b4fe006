package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// Names of the services that the nodes of a cluster offer each other.
const (
	joinService    = "join"    // a cluster adopts a node, or notifies it of its removal
	membersService = "members" // a membership change that is forwarded to the leader
	// the leader sends a snapshot to a node whose missing entries have been compacted
	snapshotService = "snapshot"
)

// openEndpoint creates this node's transport endpoint, unless it exists already or the node has no
// network.
func (c *Cluster) openEndpoint() {
	o := c.options
	if o.Network == nil || c.endpoint != nil {
		return
	}
	services := map[string]transport.Service{
		joinService:     {Open: true, Run: c.jsonService(c.handleJoin)},
		membersService:  {Run: c.jsonService(c.handleMemberChange)},
		snapshotService: {Run: c.receiveSnapshot},
	}
	maps.Copy(services, o.Services)
	c.endpoint = transport.New(transport.Options{
		Network: o.Network, Authenticator: o.Authenticator, Logger: o.Logger, Now: o.Now, Rand: c.newRand(),
		Self: c.localIdentity, Settings: o.Settings, EqualAtJoin: o.EqualAtJoin,
		HeartbeatIdleTimeout: o.HeartbeatIdleTimeout,
		Addresses:            c.nodeAddresses, Admit: c.admit, OnHandshakeResponse: c.recordHandshake, Services: services,
		Receive: func(from uint64, message []byte) {
			c.recordContact(from, message)
			c.queueMessage(message)
		},
		ReceiveGossip: c.receiveGossip,
	})
}

// queueMessage passes a message to the Raft loop. Empty messages, which the loop ignores, follow a
// large one, so that the capacity of the queue also limits its bytes.
func (c *Cluster) queueMessage(message []byte) {
	for range 1 + len(message)/(queuedBytesMax/queuedMessagesMax) {
		select {
		case c.incomingMessages <- message:
			message = nil
		case <-c.done:
			return
		}
	}
}

func (c *Cluster) closeEndpoint() {
	if c.endpoint != nil {
		c.endpoint.Close()
	}
}

// SetListenAddress sets the host and port at which other nodes reach the listener that is passed to
// Serve.
func (c *Cluster) SetListenAddress(address string) { c.address.Store(&address) }

// Serve accepts connections from other nodes until l is closed, and returns the error that ended
// it.
func (c *Cluster) Serve(l net.Listener) error {
	if c.endpoint == nil {
		return errors.New("this node has no network")
	}
	return c.endpoint.Serve(l)
}

// HandshakeAddress performs a handshake with the node at address and returns its identity. If the
// node belongs to this cluster, the two exchange the addresses that they know. Otherwise a
// *transport.RefusedError gives the reason.
func (c *Cluster) HandshakeAddress(ctx context.Context, address string) (transport.Identity, error) {
	if c.endpoint == nil {
		return transport.Identity{}, errors.New("this node has no network")
	}
	return c.endpoint.HandshakeAddress(ctx, address)
}

// SetAddress sets the addresses of the node with the given tag, for when that node cannot announce
// them itself. url is the URL of its HTTP API, and address is where it listens for other nodes.
// This node starts to use address before the command is committed, because the cluster may need
// that node's vote to elect a leader and commit the command. The errors are the same as for
// Propose.
func (c *Cluster) SetAddress(ctx context.Context, requestID, tag, url, address string) (Result, error) {
	node, ok := c.State().Node(tag)
	if !ok {
		return Result{}, &state.NodeMissingError{Tag: tag}
	}
	if c.endpoint != nil && node.ID() != c.identity.Load().RaftID {
		c.endpoint.LearnAddress(node.ID(), address)
	}
	return c.Propose(ctx, Proposal{RequestID: requestID, Command: state.SetNodeURL{Tag: tag, URL: url, Address: address}})
}

// Dial connects to a service of the node with the given tag. The caller must close the connection.
func (c *Cluster) Dial(ctx context.Context, tag, service string) (*transport.Conn, error) {
	node, ok := c.State().Node(tag)
	if !ok || c.endpoint == nil {
		return nil, transport.UnknownNode(node.ID())
	}
	return c.endpoint.Dial(ctx, node.ID(), service)
}

// NextHandshake returns a channel that is closed at the next handshake, in either direction, with
// the node with the given tag. It returns nil for an unknown node.
func (c *Cluster) NextHandshake(tag string) <-chan struct{} {
	node, ok := c.State().Node(tag)
	if !ok || c.endpoint == nil {
		return nil
	}
	return c.endpoint.NextHandshake(node.ID())
}

// localIdentity returns the identity that this node presents in handshakes.
func (c *Cluster) localIdentity() transport.Identity {
	id, s := c.identity.Load(), c.State()
	node, _ := s.Node(id.Tag)
	return transport.Identity{
		ClusterID: s.ClusterID, RaftID: id.RaftID, Tag: id.Tag, Instance: id.Instance, Address: *c.address.Load(),
		URL: node.URL, Recoveries: s.Recoveries,
		Starts: id.Starts, Runs: id.Runs, Build: c.options.Build, NewestVersion: state.NewestVersion, AllowedVersion: c.options.VersionMax,
	}
}

// nodeAddresses returns the address that the State records for the node with the given Raft ID, if
// there is one.
func (c *Cluster) nodeAddresses(id uint64) []string {
	if node, ok := c.State().NodeByID(id); ok && node.Address != "" {
		return []string{node.Address}
	}
	return nil
}

// admit decides whether a node of this cluster may connect. It refuses a node that has a different
// history of recoveries (see Recover), was removed, runs too old a build, or runs on a copy of a
// member's data directory (see incarnations.go).
func (c *Cluster) admit(from transport.Identity) error {
	st := c.State()
	switch state.CompareRecoveries(from.Recoveries, st.Recoveries) {
	case state.RecoveriesEqual:
	case state.RecoveriesBehind:
		return &transport.RefusedError{
			Reason: fmt.Sprintf("the cluster lost its majority and was recovered without node %s", from.Tag), MissedRecovery: true,
			Remedy: "restart that node with --join and the URL of a node of the recovered cluster. It gets the databases " +
				"from there, and keeps its own files in the directory Former",
		}
	case state.RecoveriesAhead:
		return &transport.RefusedError{
			Reason: fmt.Sprintf("the cluster lost its majority and was recovered on node %s, without node %s", from.Tag, c.Tag()),
			Remedy: fmt.Sprintf("restart node %s with --join and the URL of node %s", c.Tag(), from.Tag),
		}
	default:
		return &transport.RefusedError{
			Reason: fmt.Sprintf("the cluster was recovered on node %s and on node %s, each without the other", from.Tag, c.Tag()),
			Remedy: "decide which one to keep, export what you need from the other one, and let that join with an empty data directory",
		}
	}
	for _, n := range st.Removed {
		if n.ID() == from.RaftID {
			return removedRefusal(n.Tag)
		}
	}
	if refused := refuseOutdatedBuild(from, st.ClusterVersion()); refused != nil {
		return refused
	}
	return c.checkIncarnation(from)
}

// raftTransport carries Raft messages over the endpoint. Urgent messages, such as heartbeats and
// votes, have a queue and a connection of their own (a transport.Lane), so that they do not wait
// behind log entries.
type raftTransport struct{ c *Cluster }

var _ raft.Transport = raftTransport{}

func (t raftTransport) Send(to uint64, message []byte, urgent bool) bool {
	lane := transport.Log
	if urgent {
		lane = transport.Heartbeat
	}
	return t.c.endpoint.Post(to, lane, message)
}

func (t raftTransport) Received() <-chan []byte { return t.c.incomingMessages }

// Message kinds of the services in this package. A JSON service receives one requestKind message.
// The snapshot service receives a chunkKind message for each chunk of the value store, and then an
// endKind message with Raft's snapshot message. Each service responds with responseKind or
// errorKind.
const (
	requestKind = iota + 1
	responseKind
	errorKind
	chunkKind
	endKind
)

// jsonService returns a service that reads one JSON request, and sends the response or the error of
// handle.
func (c *Cluster) jsonService(handle func(ctx context.Context, request []byte) (any, error)) func(context.Context, *transport.Conn) {
	return func(ctx context.Context, conn *transport.Conn) {
		kind, request, err := conn.Receive()
		if err != nil || kind != requestKind {
			return
		}
		response, err := handle(ctx, request)
		kind = responseKind
		if err != nil {
			kind, response = errorKind, newRemoteError(err)
		}
		text, err := json.Marshal(response)
		if err == nil {
			err = conn.Send(kind, text)
		}
		if err != nil {
			c.options.Logger.Debug("failed to send a response to a node", "node", conn.Peer.Tag, "err", err)
			return
		}
		_, _, _ = conn.Receive() // wait until the peer has read the response and closed the connection
	}
}

// roundTrip sends a JSON request over conn, decodes the response, and closes conn. If the other
// node responds with an error, roundTrip returns it as a *RemoteError.
func roundTrip(ctx context.Context, conn *transport.Conn, request, response any) error {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	if err := conn.Send(requestKind, text); err != nil {
		return err
	}
	kind, text, err := conn.Receive()
	if err != nil {
		return errors.Join(ctx.Err(), err)
	}
	if kind == errorKind {
		remote := &RemoteError{}
		if err := json.Unmarshal(text, remote); err != nil {
			return err
		}
		return remote
	}
	return json.Unmarshal(text, response)
}

// Peer describes this node's connection to another node.
type Peer struct {
	Tag string
	transport.PeerState
	MatchIndex uint64 // index of the last log entry that the peer is known to have; set only on the leader
}

// Peers returns the state of the connections to all other nodes, sorted by tag.
func (c *Cluster) Peers(ctx context.Context) (list []Peer) {
	if c.endpoint == nil {
		return nil
	}
	states := map[uint64]transport.PeerState{}
	for _, s := range c.endpoint.Peers() {
		states[s.RaftID] = s
	}
	var followers []raft.Progress
	result := make(chan []raft.Progress, 1)
	ctx, cancel := context.WithTimeout(ctx, loopCallTimeout)
	defer cancel()
	if c.leadership.Load().Role == raft.Leader && c.runOnLoop(ctx, func() { result <- c.log.Followers() }) == nil {
		followers = <-result
	}
	for _, n := range c.State().Nodes {
		if n.ID() == c.identity.Load().RaftID {
			continue
		}
		p := Peer{Tag: n.Tag, PeerState: states[n.ID()]}
		if i := slices.IndexFunc(followers, func(m raft.Progress) bool { return m.RaftID == n.ID() }); i >= 0 {
			p.MatchIndex = followers[i].Match
		}
		list = append(list, p)
	}
	return list
}

// NodeAddress returns the host and port at which other nodes connect to this one, or "" if there is
// none.
func (c *Cluster) NodeAddress() string { return *c.address.Load() }

// StepDown is HandOver under the name that the administrator's console uses (see package
// clusterapi).
func (c *Cluster) StepDown(ctx context.Context) error { return c.HandOver(ctx) }

// Campaign starts an election.
func (c *Cluster) Campaign(ctx context.Context) error {
	return c.runOnLoop(ctx, func() { c.log.Campaign() })
}
