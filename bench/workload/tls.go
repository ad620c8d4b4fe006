package workload

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
)

// Names of the TLS handshake workloads. RunTLS also reports get/32 and put/32, with the suffixes
// "/plain", "/tls" and "/ratio".
const (
	// new connections per second, each with one request, by 32 clients with the RSA certificates
	// that the server issues
	HandshakeFull    = "handshake/full"
	HandshakeResumed = "handshake/resumed" // the same, with TLS session resumption
)

const (
	tlsClients = 32
	tlsOrders  = 100_000
)

// RunTLS measures one server, alternating between its https port and its http port.
func RunTLS(c *Config, subject string, s Server) (list []Result, err error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	dir, err := c.prepare([]string{HTTPGet32, HTTPPut32, HandshakeFull, HandshakeResumed})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	plainURL := "http://" + l.Addr().String()
	l.Close()
	s.Args = append(s.Args, "--ServerUrl=https://127.0.0.1:0;"+plainURL, "--Security.UnsecuredAccessAllowed=Local")
	p, err := startServer(s, dir)
	if err != nil {
		return nil, err
	}
	defer p.stop()
	r := &tlsBenchmark{config: c, results: results{subject: subject}, host: p.url[len("https://"):]}
	if r.db, err = createHTTPDatabase(plainURL, newDocumentGenerator(orderBytes).appendTo); err != nil {
		return nil, err
	}
	if r.tls, err = loadAdminCredentials(dir); err == nil {
		err = r.load()
	}
	for n := 0; n < c.Rounds && err == nil; n++ {
		err = cmp.Or(r.comparePorts(HTTPGet32, n, r.get), r.measureHandshakes(HandshakeFull, nil),
			r.measureHandshakes(HandshakeResumed, tls.NewLRUClientSessionCache(1)))
	}
	for n := 0; n < c.Rounds && err == nil; n++ { // puts run last, so that they do not slow down the reads
		err = r.comparePorts(HTTPPut32, n, r.put)
	}
	return r.results.list, err
}

// tlsBenchmark holds the state of RunTLS. All rounds use the same server and database. requestCount
// provides the order numbers: reads hash it to pick a loaded order, and puts use it for a new one.
type tlsBenchmark struct {
	config       *Config
	results      results
	db           *httpDatabase // accessed through the http port
	host         string        // host:port of the https port
	tls          *tls.Config
	requestCount atomic.Uint64
}

func (r *tlsBenchmark) load() error {
	c, err := r.db.Connect()
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Load(0, tlsOrders)
}

func (r *tlsBenchmark) get(c Conn) error { return c.Get(mix(r.requestCount.Add(1)) % tlsOrders) }

func (r *tlsBenchmark) put(c Conn) error { return c.Put(tlsOrders + r.requestCount.Add(1)) }

// connect returns a TLS connection whose handshake happens with the first request.
func (r *tlsBenchmark) connect(config *tls.Config) (Conn, error) {
	c, err := dial(r.host)
	if err != nil {
		return nil, err
	}
	c.startTLS(config)
	return &httpConn{client: c, db: r.db}, nil
}

// comparePorts measures a workload on both ports. Their order alternates from round to round.
func (r *tlsBenchmark) comparePorts(name string, round int, step func(Conn) error) (err error) {
	if !r.config.wants(name) {
		return nil
	}
	dialers := [2]func() (Conn, error){r.db.Connect, func() (Conn, error) { return r.connect(r.tls) }}
	var rates [2]float64
	for _, i := range []int{round % 2, 1 - round%2} {
		if rates[i], err = r.measureRate(dialers[i], step); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	r.results.add(name+"/plain", "1/s", rates[0])
	r.results.add(name+"/tls", "1/s", rates[1])
	r.results.add(name+"/ratio", "x", rates[1]/rates[0])
	return nil
}

// measureRate returns the steps per second of tlsClients clients. Each connection first reads one
// order, so that the TLS handshake is not measured.
func (r *tlsBenchmark) measureRate(connect func() (Conn, error), step func(Conn) error) (float64, error) {
	conns := make([]Conn, tlsClients)
	for i := range conns {
		c, err := connect()
		if err != nil {
			return 0, err
		}
		defer c.Close()
		if conns[i], err = c, r.get(c); err != nil {
			return 0, err
		}
	}
	return measure(r.config, tlsClients, func(g int) (func() error, int) { return func() error { return step(conns[g]) }, 1 }, nil)
}

// measureHandshakes measures clients that open a new TLS connection for each read. If sessions is
// nil, no TLS session is resumed, so every handshake is a full one.
func (r *tlsBenchmark) measureHandshakes(name string, sessions tls.ClientSessionCache) error {
	if !r.config.wants(name) {
		return nil
	}
	config := r.tls.Clone()
	config.ClientSessionCache = sessions
	connectAndGet := func() error {
		c, err := r.connect(config)
		if err != nil {
			return err
		}
		defer c.Close()
		return r.get(c)
	}
	rate, err := measure(r.config, tlsClients, func(int) (func() error, int) { return connectAndGet, 1 }, nil)
	r.results.add(name, "1/s", rate)
	return err
}
