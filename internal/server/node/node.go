package node

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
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
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/logbook"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/tcpapi"
	"github.com/rookerydb/rookery/internal/server/tlsport"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

const (
	// headerTimeout is how long a client may take to send the head of a request; without it, idle half-open requests pile up.
	headerTimeout = 30 * time.Second
	// stopTimeout is how long running requests may take to finish when the node stops.
	stopTimeout = 10 * time.Second
)

// Options says what to start. All fields but Machine, Studio and Now are required.
type Options struct {
	Config    config.Config
	Logger    *slog.Logger
	Logs      *logbook.Book // what Logger writes to; nil when a program keeps its log by itself
	Version   string
	URL       string         // by which clients reach the node; the cluster learns it
	Listeners []net.Listener // one for each of Config.ServerURLs; owned by the node from here on, also when Start fails
	Hosts     []string       // for the certificate of a secured node
	Machine   *memory.Machine
	Studio    http.Handler // serves /studio and below it; nil: the node has no user interface
	// ListenNodes binds where other nodes and TCP workers connect, and returns the address that they are told. last is where that was before, if anywhere: others may
	// look there. Nil: the node stays alone, and serves workers over HTTP only.
	ListenNodes func(last string) (l net.Listener, address string, err error)
	Network     transport.Network // by which it connects to others; nil: TCP
	FS          vfs.FS            // nil: the real one
	OpenTarget  target.Connector  // leads to backup targets on other machines; nil: only folders can be used
	Drivers     load.Drivers      // lead to the systems that connection strings name
	Consumers   consume.Drivers   // lead to the brokers of queue sinks
	// Stop has the process call Node.Stop and end, when a client asks for that. Nil: it goes on.
	Stop func()
	Now  func() time.Time // nil: time.Now
}

// Node is a running server.
type Node struct {
	Server  *server.Server
	http    *http.Server
	served  chan error     // capacity: one for each listener, so that none of them waits when it ends
	failed  chan error     // capacity 1
	nodes   net.Listener   // the TCP port, if it has no TLS; one of ports owns it
	joins   sync.WaitGroup // that serve workers, and the nodes that come with a token
	ports   []*tlsport.Port
	workers *tcpapi.Server
	// stopJoin ends the attempts to join a cluster.
	stopJoin func()
	log      *slog.Logger
}

// Start opens the data and serves. The caller must call Stop.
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
	s, err := server.Open(server.Options{
		Network: o.Network, Hosts: o.Hosts, OpenTarget: o.OpenTarget, Drivers: o.Drivers, Consumers: o.Consumers,
		Config: o.Config, FS: o.FS, Now: o.Now, Rand: NewRand(), Logger: o.Logger, Version: o.Version, URL: o.URL, Machine: o.Machine,
	})
	if err != nil {
		return nil, errors.Join(err, CloseAll(o.Listeners))
	}
	n := &Node{Server: s, served: make(chan error, len(o.Listeners)), failed: make(chan error, 1), log: o.Logger, stopJoin: func() {}}
	n.workers = tcpapi.New(s, o.Logger)
	if err := n.serveNodes(o); err != nil {
		return nil, errors.Join(err, CloseAll(o.Listeners), s.Close())
	}
	if err := n.guardExposure(o); err != nil {
		return nil, errors.Join(err, n.closePorts(), CloseAll(o.Listeners), s.Close())
	}
	n.http = &http.Server{
		Handler:           withHSTS(o.Config, withStudio(api.New(api.Options{Server: s, Now: o.Now, Logger: o.Logger, Logs: o.Logs, Stop: o.Stop}), o.Studio)),
		ReadHeaderTimeout: headerTimeout,
		ConnContext:       api.WithConn,
		ErrorLog:          slog.NewLogLogger(o.Logger.Handler(), slog.LevelDebug),
	}
	for _, l := range n.openPorts(o) {
		go func() { n.served <- n.http.Serve(l) }()
	}
	if o.ListenNodes != nil {
		n.startJoin(o.Config.Cluster.Join, o.URL)
	}
	return n, nil
}

// serveNodes lets other nodes and TCP workers in. A secured node serves them on its https port, and on a port of their own only if the settings name one.
func (n *Node) serveNodes(o Options) error {
	switch secured := o.Config.Secured(); {
	case o.ListenNodes == nil || !secured && security.HasAuthority(n.Server.Cluster().State()): // it is opened for repairs
		return nil
	case o.Config.SharesTLSPort():
		address, err := membership.TLSAddressOf(o.URL)
		if u, bad := url.Parse(o.Config.PublicTCPURL); bad == nil && u.Host != "" {
			address = u.Host
		}
		if err == nil {
			n.Server.Membership().PublishAddress(o.URL, address)
		}
		return err
	}
	own, _ := n.Server.Cluster().State().Node(n.Server.NodeTag())
	l, address, err := o.ListenNodes(own.Address)
	if err != nil {
		return err
	}
	n.Server.Membership().PublishAddress(o.URL, address)
	if o.Config.Secured() {
		return n.openPort(l, o, n.Server.Subscriptions().WorkerCertificate).Close() // no HTTP here
	}
	port := tlsport.WithoutTLS(l, o.Logger)
	n.nodes, n.ports = l, append(n.ports, port)
	go n.acceptNodes(port.Listener(tlsport.Nodes))
	n.joins.Go(func() { n.workers.Serve(port.Listener(tlsport.Workers)) })
	return nil
}

func (n *Node) acceptNodes(l net.Listener) {
	err := n.Server.Cluster().Serve(l)
	if _, closed := errors.AsType[*transport.ClosedError](err); !closed && !errors.Is(err, net.ErrClosed) {
		n.log.Error("other nodes cannot connect any more", "err", err)
	}
}

// withStudio leads people with a browser to the Studio, and everybody else to the API.
func withStudio(api, studio http.Handler) http.Handler {
	if studio == nil {
		return api
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/studio" || strings.HasPrefix(r.URL.Path, "/studio/"):
			studio.ServeHTTP(w, r)
		case r.URL.Path == "/" && strings.Contains(r.Header.Get("Accept"), "text/html"):
			w.Header().Set("Location", "studio/") // http.Redirect would forget what a proxy puts before it
			w.WriteHeader(http.StatusFound)
		default:
			api.ServeHTTP(w, r)
		}
	})
}

// Handler returns the whole HTTP surface of the node.
func (n *Node) Handler() http.Handler { return n.http.Handler }

// Served gives an error for each listener that has ended; before Stop that is a failure.
func (n *Node) Served() <-chan error { return n.served }

// Failed gives the reason why the node will never get into the cluster that it is to join. The caller should stop it then.
func (n *Node) Failed() <-chan error { return n.failed }

// Stop lets running requests finish, then closes the data. It is called once.
func (n *Node) Stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	n.stopJoin()
	n.Server.BeginStop()
	n.workers.Shutdown()
	n.Server.Membership().TransferLeadership(ctx)
	err := n.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = n.http.Close()
	}
	for range cap(n.served) {
		if served := <-n.served; !errors.Is(served, http.ErrServerClosed) {
			err = errors.Join(err, served)
		}
	}
	return errors.Join(err, n.closePorts(), n.Server.Close())
}

// Kill ends the node as if its process had died, as far as others can see: connections break, and nobody takes over before. The data is closed.
func (n *Node) Kill() error {
	n.stopJoin()
	err := n.http.Close()
	for range cap(n.served) {
		if err := <-n.served; !errors.Is(err, http.ErrServerClosed) {
			n.log.Debug("a listener ended", "err", err)
		}
	}
	return errors.Join(err, n.closePorts(), n.Server.Close())
}

// CloseAll closes listeners that no node has taken.
func CloseAll(listeners []net.Listener) error {
	var err error
	for _, l := range listeners {
		err = errors.Join(err, l.Close())
	}
	return err
}

// NewRand returns a generator seeded by the operating system: ids of databases and nodes must not repeat.
func NewRand() *mathrand.Rand {
	var seed [16]byte
	_, _ = rand.Read(seed[:]) // never fails: it ends the process instead
	return mathrand.New(mathrand.NewPCG(binary.LittleEndian.Uint64(seed[:8]), binary.LittleEndian.Uint64(seed[8:])))
}
