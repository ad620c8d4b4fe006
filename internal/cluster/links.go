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

// Services between the nodes of a cluster.
const (
	joinService     = "join"     // a cluster takes a node in, or lets it go
	membersService  = "members"  // a change of members for the leader
	snapshotService = "snapshot" // what a node gets that lacks more than is left of the log
)

// openEndpoint makes this node's side of all connections to others, once.
func (c *Cluster) openEndpoint() {
	o := c.options
	if o.Network == nil || c.endpoint != nil {
		return
	}
	services := map[string]transport.Service{
		joinService:     {Open: true, Run: c.answerer(c.answerJoin)},
		membersService:  {Run: c.answerer(c.answerMembers)},
		snapshotService: {Run: c.receiveSnapshot},
	}
	maps.Copy(services, o.Services)
	c.endpoint = transport.New(transport.Options{
		Network: o.Network, Guard: o.Guard, Logger: o.Logger, Now: o.Now, Rand: c.newRand(), Self: c.self, Settings: o.Settings, EqualAtJoin: o.EqualAtJoin, PulseSilence: o.PulseSilence,
		Addresses: c.addressesOf, Admit: c.admit, Answered: c.noteAnswer, Services: services,
		Receive: func(from uint64, message []byte) {
			c.noteHeard(from, message)
			select {
			case c.received <- message:
			case <-c.done:
			}
		},
		Hear: c.hear,
	})
}

func (c *Cluster) closeEndpoint() {
	if c.endpoint != nil {
		c.endpoint.Close()
	}
}

// TellAddress says where Serve listens: a host with a port.
func (c *Cluster) TellAddress(address string) { c.address.Store(&address) }

// Serve lets other nodes in, until l is closed. The error says why it ended.
func (c *Cluster) Serve(l net.Listener) error {
	if c.endpoint == nil {
		return errors.New("this node has no network")
	}
	return c.endpoint.Serve(l)
}

// Meet exchanges addresses with whoever is at an address for nodes, if it belongs to this cluster, and returns who that is. A *transport.RefusedError says why it does not.
func (c *Cluster) Meet(ctx context.Context, address string) (transport.Identity, error) {
	if c.endpoint == nil {
		return transport.Identity{}, errors.New("this node has no network")
	}
	return c.endpoint.GreetAddress(ctx, address)
}

// SetAddress says where the node called tag is, if it cannot do so itself: url is that of its HTTP API, address where it listens for other nodes. This node looks for it there at
// once, as there may be no leader without it. Errors are those of Propose.
func (c *Cluster) SetAddress(ctx context.Context, requestID, tag, url, address string) (Result, error) {
	node, ok := c.State().Node(tag)
	if !ok {
		return Result{}, &state.NodeMissingError{Tag: tag}
	}
	if c.endpoint != nil && node.ID() != c.identity.Load().RaftID {
		c.endpoint.Learn(node.ID(), address)
	}
	return c.Propose(ctx, Proposal{RequestID: requestID, Command: state.SetNodeURL{Tag: tag, URL: url, Address: address}})
}

// Dial connects to the node called tag for one of its services. The caller closes the connection.
func (c *Cluster) Dial(ctx context.Context, tag, service string) (*transport.Conn, error) {
	node, ok := c.State().Node(tag)
	if !ok || c.endpoint == nil {
		return nil, &transport.UnknownNodeError{RaftID: node.ID()}
	}
	return c.endpoint.Dial(ctx, node.ID(), service)
}

// Arrival returns a channel that is closed when the node called tag connects to this one, or this one to it. It is nil for a node that is unknown.
func (c *Cluster) Arrival(tag string) <-chan struct{} {
	node, ok := c.State().Node(tag)
	if !ok || c.endpoint == nil {
		return nil
	}
	return c.endpoint.Arrival(node.ID())
}

// self is who this node is, to others.
func (c *Cluster) self() transport.Identity {
	id, s := c.identity.Load(), c.State()
	node, _ := s.Node(id.Tag)
	return transport.Identity{
		ClusterID: s.ClusterID, RaftID: id.RaftID, Tag: id.Tag, Instance: id.Instance, Address: *c.address.Load(), URL: node.URL, Recoveries: s.Recoveries,
		Starts: id.Starts, Runs: id.Runs, Build: c.options.Build, NewestVersion: state.NewestVersion, AllowedVersion: c.options.VersionMax,
	}
}

func (c *Cluster) addressesOf(id uint64) []string {
	if node, ok := c.State().NodeByID(id); ok && node.Address != "" {
		return []string{node.Address}
	}
	return nil
}

// admit refuses nodes that were removed, or that have another idea of who belongs to the cluster since a majority was lost.
func (c *Cluster) admit(from transport.Identity) error {
	now := c.State()
	switch state.Compare(from.Recoveries, now.Recoveries) {
	case state.Same:
	case state.Behind:
		return &transport.RefusedError{
			Reason: fmt.Sprintf("the cluster lost its majority and was recovered without node %s", from.Tag), Behind: true,
			Remedy: "restart that node with --join and the URL of a node that went on. It gets the databases from there, and keeps its own files in the directory Former",
		}
	case state.Ahead:
		return &transport.RefusedError{
			Reason: fmt.Sprintf("the cluster lost its majority and was recovered on node %s, without node %s", from.Tag, c.Tag()),
			Remedy: fmt.Sprintf("restart node %s with --join and the URL of node %s", c.Tag(), from.Tag),
		}
	default:
		return &transport.RefusedError{
			Reason: fmt.Sprintf("the cluster was recovered on node %s and on node %s, each without the other", from.Tag, c.Tag()),
			Remedy: "decide which one goes on, export what you need from the other one, and let that join with an empty data directory",
		}
	}
	for _, n := range now.Removed {
		if n.ID() == from.RaftID {
			return removed(n.Tag)
		}
	}
	if refused := tooOld(from, now.ClusterVersion()); refused != nil {
		return refused
	}
	return c.checkRun(from)
}

// lanes carry the messages of the log.
type lanes struct{ c *Cluster }

var _ raft.Transport = lanes{}

// Send implements raft.Transport.
func (l lanes) Send(to uint64, message []byte, urgent bool) bool {
	lane := transport.Log
	if urgent {
		lane = transport.Pulse
	}
	return l.c.endpoint.Post(to, lane, message)
}

// Received implements raft.Transport.
func (l lanes) Received() <-chan []byte { return l.c.received }

// Kinds of messages of the services here.
const (
	askKind = iota + 1
	answerKind
	refusedKind
	pieceKind
	endKind
)

// answerer returns a service that answers one question in JSON.
func (c *Cluster) answerer(answer func(ctx context.Context, question []byte) (any, error)) func(context.Context, *transport.Conn) {
	return func(ctx context.Context, conn *transport.Conn) {
		kind, question, err := conn.Receive()
		if err != nil || kind != askKind {
			return
		}
		reply, err := answer(ctx, question)
		kind = answerKind
		if err != nil {
			kind, reply = refusedKind, remoteErrorOf(err)
		}
		text, err := json.Marshal(reply)
		if err == nil {
			err = conn.Send(kind, text)
		}
		if err != nil {
			c.options.Logger.Debug("another node got no answer", "node", conn.Peer.Tag, "err", err)
			return
		}
		_, _, _ = conn.Receive() // the other side closes when it has read all
	}
}

// ask sends a question over conn, reads the answer into reply, and closes conn.
func ask(ctx context.Context, conn *transport.Conn, question, reply any) error {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	text, err := json.Marshal(question)
	if err != nil {
		return err
	}
	if err := conn.Send(askKind, text); err != nil {
		return err
	}
	kind, text, err := conn.Receive()
	if err != nil {
		return errors.Join(ctx.Err(), err)
	}
	if kind == refusedKind {
		refused := &RemoteError{}
		if err := json.Unmarshal(text, refused); err != nil {
			return err
		}
		return refused
	}
	return json.Unmarshal(text, reply)
}

// Peer says how this node is connected to another one.
type Peer struct {
	Tag string
	transport.PeerState
	Matches uint64 // up to this index it has the log, as the leader knows
}

// Peers returns the connections to all other nodes, in the order of their tags.
func (c *Cluster) Peers(ctx context.Context) (list []Peer) {
	if c.endpoint == nil {
		return nil
	}
	states := map[uint64]transport.PeerState{}
	for _, s := range c.endpoint.Peers() {
		states[s.RaftID] = s
	}
	var members []raft.Member
	known := make(chan []raft.Member, 1)
	ctx, cancel := context.WithTimeout(ctx, loopPatience)
	defer cancel()
	if c.lead.Load().Role == raft.Leader && c.call(ctx, func() { known <- c.log.Members() }) == nil {
		members = <-known
	}
	for _, n := range c.State().Nodes {
		if n.ID() == c.identity.Load().RaftID {
			continue
		}
		p := Peer{Tag: n.Tag, PeerState: states[n.ID()]}
		if i := slices.IndexFunc(members, func(m raft.Member) bool { return m.RaftID == n.ID() }); i >= 0 {
			p.Matches = members[i].Matches
		}
		list = append(list, p)
	}
	return list
}

// NodeAddress is where other nodes connect to this one, as host and port; empty: nowhere.
func (c *Cluster) NodeAddress() string { return *c.address.Load() }

// StepDown lets others elect a leader, if this node leads.
func (c *Cluster) StepDown(ctx context.Context) error { return c.HandOver(ctx) }

// Campaign starts an election.
func (c *Cluster) Campaign(ctx context.Context) error {
	return c.call(ctx, func() { c.log.Campaign() })
}
