package node

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
	"math"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/playground"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/tlsport"
	"github.com/rookerydb/rookery/internal/server/tcpapi"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

const (
	// headerTimeout is how long a client may take to send the request headers. Without it, idle
	// half-open requests would accumulate.
	headerTimeout = 30 * time.Second
	// stopTimeout is how long in-flight requests may take to finish when the node stops.
	stopTimeout = 10 * time.Second
)

// Options configures a node. All fields are required, except for Machine and the fields whose
// comments give a meaning to nil.
type Options struct {
	Config    config.Config
	Logger    *slog.Logger
	Logs      *logbuffer.Handler // the handler behind Logger; nil if an embedding program manages the log itself
	Version   string
	URL       string         // URL at which clients reach the node, which is published to the cluster
	Listeners []net.Listener // one for each of Config.ServerURLs; Start takes ownership of them, even if it fails
	Hosts     []string       // hosts to include in a secured node's certificate
	// Machine reports the memory of the machine. If it is nil, memory is not monitored.
	Machine *memory.Machine
	Studio  http.Handler // serves /studio and the paths below it; if nil, the node has no user interface
	// ListenNodes binds the port for other nodes and TCP workers, and returns the address to
	// advertise to them. Its argument is the previously advertised address, if any, at which other
	// nodes may still expect to find this node. If ListenNodes is nil, the node cannot be in a
	// cluster with others, and serves workers over HTTP only.
	ListenNodes func(last string) (l net.Listener, address string, err error)
	Network     transport.Network  // used to connect to other nodes; nil means TCP
	FS          vfs.FS             // nil means the operating system's file system
	OpenTarget  objstore.Connector // connects to remote backup targets; if nil, only local folders can be used
	Drivers     load.Drivers       // connect to the systems that connection strings refer to
	Consumers   consume.Drivers    // connect to the message brokers of queue sinks
	// Stop is called when a client requests a shutdown. It should make the process call Node.Stop
	// and exit. If Stop is nil, the node keeps running.
	Stop func()
	Now  func() time.Time // nil means time.Now
}

// Node is a running server with its listeners.
type Node struct {
	Server *server.Server
	http   *http.Server
	// results of http.Server.Serve; buffered for all listeners, so that none blocks on exit
	serveErrs    chan error
	joinErr      chan error     // receives a permanent failure to join a cluster; has capacity 1
	nodeListener net.Listener   // listener of the TCP port, if that port has no TLS; owned by an element of ports
	acceptors    sync.WaitGroup // goroutines that accept TCP workers, and nodes that join with a token
	// ports distribute the connections of the https listeners and of the TCP port by protocol.
	ports   []*tlsport.Port
	limiter *admission.ConnLimiter
	workers *tcpapi.Server
	snmp    *raven.Agent // may be nil
	// stopJoin stops the attempts to join a cluster, and waits for them to end.
	stopJoin func()
	log      *slog.Logger

	api        *api.Handler
	playground *playground.Playground // nil unless the node is a playground
}

// Start opens the data directory and starts serving. The caller must call Stop.
func Start(o Options) (*Node, error) {
	if o.ListenNodes == nil {
		o.Network = nil
	} else if o.Network == nil {
		o.Network = &transport.TCP{}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.FS == nil {
		o.FS = vfs.OS()
	}
	if o.Config.Playground.Enabled {
		return startPlayground(o)
	}
	return start(o, nil)
}

// start implements Start, after the defaults of o are set. p may be nil.
func start(o Options, p *playground.Playground) (*Node, error) {
	tokens, err := openMonitoringTokens(o)
	if err != nil {
		return nil, errors.Join(err, CloseAll(o.Listeners))
	}
	s, err := server.Open(server.Options{
		Playground: p,
		Network:    o.Network, Hosts: o.Hosts, OpenTarget: o.OpenTarget, Drivers: o.Drivers, Consumers: o.Consumers,
		Config: o.Config, FS: o.FS, Now: o.Now, Rand: NewRand(), Logger: o.Logger, Version: o.Version, URL: o.URL, Machine: o.Machine,
	})
	if err != nil {
		return nil, errors.Join(err, CloseAll(o.Listeners))
	}
	n := &Node{Server: s, serveErrs: make(chan error, len(o.Listeners)), joinErr: make(chan error, 1), log: o.Logger, stopJoin: func() {}}
	n.playground = p
	n.workers = tcpapi.New(s, o.Logger)
	n.limiter = n.newConnLimiter()
	if err := n.serveNodes(o); err != nil {
		return nil, errors.Join(err, CloseAll(o.Listeners), s.Close())
	}
	if err := n.checkExposure(o); err != nil {
		return nil, errors.Join(err, n.closePorts(), CloseAll(o.Listeners), s.Close())
	}
	handler := api.New(api.Options{
		Server: s, Now: o.Now, Logger: o.Logger, Logs: o.Logs, Stop: o.Stop,
		MonitoringTokens: tokens,
		Playground:       p,
	})
	n.api = handler
	if err := n.startSNMP(o, handler.RavenExporter()); err != nil {
		return nil, errors.Join(err, n.closePorts(), CloseAll(o.Listeners), s.Close())
	}
	n.http = &http.Server{
		Handler:           withHSTS(o.Config, withStudio(handler, o.Studio)),
		ReadHeaderTimeout: headerTimeout,
		ConnContext:       api.WithConn,
		ConnState:         n.limiter.ConnState,
		ErrorLog:          slog.NewLogLogger(o.Logger.Handler(), slog.LevelDebug),
		// Only the size of the headers is limited, not their number.
		MaxHeaderValueCount: math.MaxInt,
	}
	if p != nil {
		p.LimitConnections(n.http)
	}
	for _, l := range n.openPorts(o) {
		go func() { n.serveErrs <- n.http.Serve(l) }()
	}
	if o.ListenNodes != nil {
		n.startJoin(o.Config.Cluster, o.URL)
	}
	return n, nil
}

// serveNodes starts accepting connections from other nodes and TCP workers. A secured node serves
// them on its https port, and on a dedicated port only if the settings specify one.
func (n *Node) serveNodes(o Options) error {
	switch secured := o.Config.Secured(); {
	case o.ListenNodes == nil || !secured && security.HasAuthority(n.Server.Cluster().State()):
		// Either the node has no port for other nodes, or it was started without TLS, for repairs,
		// although its cluster has a CA and so is secured. Such a node must not accept
		// unauthenticated connections from other nodes.
		return nil
	case o.Config.SharesTLSPort():
		address, err := membership.TLSAddress(o.URL)
		if u, parseErr := url.Parse(o.Config.PublicTCPURL); parseErr == nil && u.Host != "" {
			address = u.Host
		}
		if err == nil {
			n.Server.Membership().PublishAddress(o.URL, address)
		}
		return err
	}
	self, _ := n.Server.Cluster().State().Node(n.Server.NodeTag())
	l, address, err := o.ListenNodes(self.Address)
	if err != nil {
		return err
	}
	n.Server.Membership().PublishAddress(o.URL, address)
	if o.Config.Secured() {
		// The dedicated port serves only other nodes and TCP workers, so close the HTTP listener
		// that openPort returns.
		return n.openPort(n.limiter.NodeListener(l), o, n.Server.Subscriptions().WorkerCertificate).Close()
	}
	options := tlsport.Options{TrackHandshake: n.limiter.TrackHandshake, Logger: o.Logger}
	port := tlsport.WithoutTLS(n.limiter.NodeListener(l), options)
	n.nodeListener, n.ports = l, append(n.ports, port)
	go n.acceptNodes(port.Listener(tlsport.Nodes))
	n.acceptors.Go(func() { n.workers.Serve(port.Listener(tlsport.Workers)) })
	return nil
}

func (n *Node) acceptNodes(l net.Listener) {
	err := n.Server.Cluster().Serve(l)
	if _, closed := errors.AsType[*transport.ClosedError](err); !closed && !errors.Is(err, net.ErrClosed) {
		n.log.Error("stopped accepting connections from other nodes", "err", err)
	}
}

// withStudio serves the Studio under /studio, and redirects browsers there from the root. All other
// requests go to the API.
func withStudio(api, studio http.Handler) http.Handler {
	if studio == nil {
		return api
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/studio" || strings.HasPrefix(r.URL.Path, "/studio/"):
			studio.ServeHTTP(w, r)
		case r.URL.Path == "/" && strings.Contains(r.Header.Get("Accept"), "text/html"):
			// http.Redirect would make the path absolute, which drops a reverse proxy's prefix
			w.Header().Set("Location", "studio/")
			w.WriteHeader(http.StatusFound)
		default:
			api.ServeHTTP(w, r)
		}
	})
}

// Handler returns the handler for all HTTP requests to the node.
func (n *Node) Handler() http.Handler { return n.http.Handler }

// ServeErrors returns a channel that receives an error for each listener that stops serving. Before
// Stop is called, that is a failure.
func (n *Node) ServeErrors() <-chan error { return n.serveErrs }

// JoinFailed returns a channel that receives an error if the node can never join the cluster that
// it is configured to join. The caller should then stop the node.
func (n *Node) JoinFailed() <-chan error { return n.joinErr }

// Stop shuts the node down gracefully: it lets in-flight requests finish, and then closes the data.
// It must be called only once.
func (n *Node) Stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	n.stopJoin()
	n.playground.Stop()
	n.Server.BeginStop()
	n.workers.Shutdown()
	n.Server.Membership().TransferLeadership(ctx)
	err := n.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = n.http.Close()
	}
	for range cap(n.serveErrs) {
		if serveErr := <-n.serveErrs; !errors.Is(serveErr, http.ErrServerClosed) {
			err = errors.Join(err, serveErr)
		}
	}
	return errors.Join(err, n.closePorts(), n.Server.Close(), n.playground.Close())
}

// Kill stops the node so that, to other nodes and clients, it looks like a crash: connections
// break, and the node does not transfer its leadership first. The data directory is still closed
// cleanly.
func (n *Node) Kill() error {
	n.stopJoin()
	n.playground.Stop()
	err := n.http.Close()
	for range cap(n.serveErrs) {
		if err := <-n.serveErrs; !errors.Is(err, http.ErrServerClosed) {
			n.log.Debug("HTTP listener failed", "err", err)
		}
	}
	return errors.Join(err, n.closePorts(), n.Server.Close(), n.playground.Close())
}

// CloseAll closes listeners that no node has taken ownership of.
func CloseAll(listeners []net.Listener) error {
	var err error
	for _, l := range listeners {
		err = errors.Join(err, l.Close())
	}
	return err
}

// NewRand returns a generator seeded by the operating system, so that the IDs of databases and
// nodes do not repeat.
func NewRand() *mathrand.Rand {
	var seed [16]byte
	_, _ = rand.Read(seed[:]) // rand.Read crashes the process instead of returning an error
	return mathrand.New(mathrand.NewPCG(binary.LittleEndian.Uint64(seed[:8]), binary.LittleEndian.Uint64(seed[8:])))
}
