package nodes

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
)

// Traffic selects which connections a Cut blocks. It is matched as a prefix of the name of a
// node-to-node service.
type Traffic string

// The kinds of traffic. Everything is all traffic between nodes.
const (
	Everything  Traffic = ""
	Raft        Traffic = "messages"  // Raft messages
	Replication Traffic = "replicate" // document replication
	Clients     Traffic = "clients"   // connections to PublicURLs; a cut of Everything does not affect them
)

// Any matches every node in a Cut.
const Any = -1

// notANode identifies the end of a connection that is not a node. Only cuts of Clients affect it.
const notANode = -2

// Cut is a network partition: it blocks the bytes that one node sends to another, regardless of
// which node opened the connection. As with lost packets, neither side is notified, and the bytes
// arrive after the cut ends if the connection is still open.
type Cut struct {
	From, To   int
	Traffic    Traffic
	AfterBytes int // bytes that each connection may carry before it is blocked, counted from its start
}

// Between returns the cuts that block both directions between two nodes.
func Between(a, b int, traffic Traffic) []Cut {
	return []Cut{{From: a, To: b, Traffic: traffic}, {From: b, To: a, Traffic: traffic}}
}

// Unreachable returns the cuts for a host that has lost power or its network. It responds neither
// to nodes nor to clients.
func Unreachable(node int) []Cut {
	return append(Between(node, Any, Everything), Between(node, Any, Clients)...)
}

// flow is one direction of a connection.
type flow struct {
	from, to int
	service  string
	// bytes counts the bytes that have been read for this direction, for Cut.AfterBytes.
	bytes int
}

// isBlockedBy reports whether c applies to f: its nodes and traffic match, and f has exceeded
// c.AfterBytes. If one end of f is not a node, only a cut of Clients applies.
func (f *flow) isBlockedBy(c Cut) bool {
	return (f.from != notANode && f.to != notANode || c.Traffic == Clients) && (c.From == Any || c.From == f.from) &&
		(c.To == Any || c.To == f.to) &&
		strings.HasPrefix(f.service, string(c.Traffic)) && f.bytes > c.AfterBytes
}

// network relays connections to the nodes.
type network struct {
	goroutines sync.WaitGroup

	mu sync.Mutex // guards the fields below
	// changed is signaled by update.
	changed sync.Cond
	cuts    []Cut
	open    map[net.Conn]string // service name of each accepted connection that is still open
	nodes   map[string]int      // node indexes, by the address of their proxy
	closed  bool
}

func newNetwork() *network {
	n := &network{open: map[net.Conn]string{}, nodes: map[string]int{}}
	n.changed.L = &n.mu
	return n
}

// update calls change under the lock, and wakes the blocked flows.
func (n *network) update(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
	n.changed.Broadcast()
}

// Cut replaces the current cuts of the network.
func (n *network) Cut(cuts ...Cut) { n.update(func() { n.cuts = cuts }) }

// Heal removes all cuts.
func (n *network) Heal() { n.Cut() }

// Break closes the connections that carry the given traffic. Here, Everything includes the clients
// of PublicURLs. Bytes that a cut has blocked on these connections are lost.
func (n *network) Break(traffic Traffic) {
	n.update(func() {
		for conn, service := range n.open {
			if strings.HasPrefix(service, string(traffic)) {
				conn.Close()
				delete(n.open, conn)
			}
		}
	})
}

// close closes all relayed connections, and waits for the network's goroutines. The listeners must
// already be closed, and the nodes stopped.
func (n *network) close() {
	n.update(func() { n.closed = true })
	n.Break(Everything)
	n.goroutines.Wait()
}

// serve runs a proxy of a node: it relays the connections of l to the address that target returns,
// until l is closed. target returns "" while the node is down. traffic is Clients if l accepts HTTP
// clients, and Everything if it accepts other nodes.
func (n *network) serve(l net.Listener, node int, traffic Traffic, target func() string) {
	n.update(func() { n.nodes[l.Addr().String()] = node })
	n.goroutines.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			n.goroutines.Go(func() { n.relay(conn, node, traffic, target) })
		}
	})
}

// relay copies bytes in both directions between caller and the node, and holds them back while a
// cut blocks them. It closes the connection at once if the node is down.
//
// For a connection between nodes, relay first reads the caller's hello message to learn the service
// and the calling node, and then passes the same bytes on.
func (n *network) relay(caller net.Conn, node int, traffic Traffic, target func() string) {
	defer caller.Close()
	hello := helloRequest{Service: string(traffic)}
	var handshake bytes.Buffer
	if traffic != Clients && hello.read(io.TeeReader(caller, &handshake)) != nil {
		return
	}
	address := target()
	if address == "" {
		return
	}
	callee, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	from := notANode
	n.update(func() {
		if n.closed {
			caller.Close()
			return
		}
		n.open[caller] = hello.Service
		if i, ok := n.nodes[hello.From.Address]; ok {
			from = i
		}
	})
	pump := func(dst io.Writer, src io.Reader, f flow) {
		for buf := make([]byte, 32<<10); ; {
			size, err := src.Read(buf)
			f.bytes += size
			if !n.awaitUnblocked(caller, &f) || err != nil {
				break
			}
			if _, err := dst.Write(buf[:size]); err != nil {
				break
			}
		}
		caller.Close()
		callee.Close()
		n.update(func() { delete(n.open, caller) })
	}
	n.goroutines.Go(func() { pump(caller, callee, flow{from: node, to: from, service: hello.Service}) })
	pump(callee, io.MultiReader(&handshake, caller), flow{from: from, to: node, service: hello.Service})
}

// awaitUnblocked waits until no cut blocks f, and reports whether its connection is still open.
func (n *network) awaitUnblocked(conn net.Conn, f *flow) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		if _, open := n.open[conn]; !open || !slices.ContainsFunc(n.cuts, f.isBlockedBy) {
			return open
		}
		n.changed.Wait()
	}
}

// helloRequest is the first message of a connection between nodes
// (docs/internals/format/cluster-connections.md). All nodes share one IP address, so only this
// message identifies the caller.
type helloRequest struct {
	Service string
	From    struct{ Address string }
}

// read decodes h from the start of a connection: the preamble "ROOKERY\n", a frame header that
// begins with the length of the body, and the body in JSON.
func (h *helloRequest) read(r io.Reader) error {
	const preambleBytes, frameHeadBytes = 8, 12
	var head [preambleBytes + frameHeadBytes]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	return json.NewDecoder(io.LimitReader(r, int64(binary.BigEndian.Uint32(head[preambleBytes:])))).Decode(h)
}
