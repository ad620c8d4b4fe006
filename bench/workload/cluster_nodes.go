package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	goclient "github.com/rookerydb/rookery/client"
)

// replicatedDatabaseName is the name of the database that is on all three nodes.
const replicatedDatabaseName = "replicated"

// RunHTTPCluster measures a cluster of three nodes of s.Bin. The subject "go-client" writes through
// sessions of the Go client; any other subject uses this package's HTTP client. With the subject
// "no-write-id", writes to a strict database are plain puts, for which no receipt is stored.
func RunHTTPCluster(c *Config, subject string, s Server) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	return RunCluster(c, subject, func(dir string, orders OrderGenerator) (Cluster, error) {
		cluster := &httpCluster{server: s, dir: dir, orders: orders, name: replicatedDatabaseName}
		cluster.omitsWriteIDs = subject == "no-write-id"
		if err := cluster.start(); err != nil {
			return nil, errors.Join(err, cluster.Close())
		}
		if subject == "go-client" {
			return sessionCluster{cluster}, nil
		}
		return cluster, nil
	})
}

// httpCluster is a Rookery cluster with a database that is replicated to all nodes. The first node
// is the leader.
type httpCluster struct {
	server    Server
	dir       string
	name      string // of the database
	orders    OrderGenerator
	processes []*process
	conns     []*httpConn
	store     *goclient.Store

	omitsWriteIDs bool
}

// start starts three nodes, of which the second and third join the first. It then creates the
// replicated database, and opens a store of the Go client for it.
func (h *httpCluster) start() error {
	var join []string
	for i := range 3 {
		p, err := h.startNode(i, join...)
		if err != nil {
			return err
		}
		h.processes = append(h.processes, p)
		join = []string{"--join", h.processes[0].url}
	}
	dbOnLeader := h.database(0, replicatedDatabaseName)
	if err := WaitUntil("all nodes vote", func() bool {
		var response struct {
			Topology struct{ Members map[string]string }
		}
		return (&httpDatabase{host: dbOnLeader.host}).doJSON("GET", "/cluster/topology", "", &response) == nil &&
			len(response.Topology.Members) == 3
	}); err != nil {
		return err
	}
	if err := dbOnLeader.createOnNodes(`"A","B","C"`); err != nil {
		return err
	}
	return h.openStore()
}

// openStore opens a store of the Go client, and waits until all nodes have the database.
func (h *httpCluster) openStore() (err error) {
	h.store, err = goclient.Open(context.Background(), goclient.Config{URLs: []string{h.processes[0].url}, Database: h.name})
	return errors.Join(err, h.Settle())
}

func (h *httpCluster) startNode(i int, args ...string) (*process, error) {
	return startServer(Server{Bin: h.server.Bin, Args: slices.Concat(h.server.Args, args)}, fmt.Sprint(h.dir, "/", i))
}

// restart starts a stopped node at its previous address.
func (h *httpCluster) restart(i int) error {
	p, err := h.startNode(i, "--ServerUrl="+h.processes[i].url)
	if err == nil {
		h.processes[i] = p
	}
	return err
}

// database returns a handle that accesses the named database through node i.
func (h *httpCluster) database(i int, name string) *httpDatabase {
	return &httpDatabase{host: strings.TrimPrefix(h.processes[i].url, "http://"), name: name, base: "/databases/" + name, orders: h.orders}
}

// createOnNodes creates the database on the nodes in tags, a comma-separated list of quoted node
// tags.
func (d *httpDatabase) createOnNodes(tags string) error {
	return d.doOnNewConn("PUT", "/admin/databases?name="+d.name,
		fmt.Appendf(nil, `{"DatabaseName":%q,"Topology":{"Members":[%s]}}`, d.name, tags))
}

// connect returns a connection to node i, which is closed together with the cluster.
func (h *httpCluster) connect(i int, name string) (*httpConn, error) {
	db := h.database(i, name)
	c, err := dial(db.host)
	if err != nil {
		return nil, err
	}
	h.conns = append(h.conns, &httpConn{client: c, db: db})
	return h.conns[len(h.conns)-1], nil
}

// Writer returns a write function with its own connection to the first node. The function stores an
// order or, for raft/32 and raft/256, creates a compare-exchange value; "index=0" requires that its
// key does not exist yet. Each request carries an ID that would make a retry safe, as with the
// drivers of the compared products.
func (h *httpCluster) Writer(workload string) (func(uint64) error, error) {
	node := 0
	if workload == StrictSpread {
		node = len(h.conns) % len(h.processes)
	}
	c, err := h.connect(node, h.name)
	switch {
	case err != nil:
		return nil, err
	case workload == StrictGet:
		return c.Get, nil
	case h.omitsWriteIDs && h.name == strictDatabaseName:
		return c.Put, nil
	case workload == PutLocal || h.name == strictDatabaseName:
		return func(order uint64) error { return c.putRetryable(order, "") }, nil
	case workload == PutMajority:
		return func(order uint64) error { return c.putRetryable(order, "?numberOfReplicasToWaitFor=majority") }, nil
	}
	value := []byte(`{"Object":"` + RaftValue + `"}`)
	return func(key uint64) error {
		return c.doExpectSuccess("PUT", fmt.Sprintf("%s/cmpxchg?index=0&key=keys%%2F%d&raft-request-id=%016x", c.db.base, key, mix(key)), value)
	}, nil
}

// putRetryable stores an order with a retryable write. query is the URL's query string with its
// "?", or empty.
//
// A write ID has the form WRITER/NUMBER, and the server rejects a number that is lower than the
// writer's previous one. Here the writer is the memory address of c and the number is the order's,
// so order numbers must increase on each connection.
func (c *httpConn) putRetryable(order uint64, query string) error {
	c.extraHeader = fmt.Appendf(c.extraHeader[:0], "Rookery-Write-Id: %p/%d", c, order)
	c.body = append(c.appendPut(append(c.body[:0], `{"Commands":[`...), order, false), `]}`...)
	defer func() { c.extraHeader = c.extraHeader[:0] }()
	return c.doExpectSuccess("POST", c.db.base+"/bulk_docs"+query, c.body)
}

func (h *httpCluster) Settle() error { return h.awaitSameCount(0, 1, 2) }

// awaitSameCount waits until the given nodes have the same number of orders.
func (h *httpCluster) awaitSameCount(nodes ...int) error {
	return WaitUntil("the nodes have the same orders", func() bool {
		counts := make([]struct{ CountOfDocuments int }, len(nodes))
		for i, node := range nodes {
			if h.database(node, h.name).doJSON("GET", "/collections/stats", "", &counts[i]) != nil {
				return false
			}
		}
		return len(slices.Compact(counts)) == 1
	})
}

func (h *httpCluster) Close() error {
	err := h.closeClients()
	for _, p := range h.processes {
		p.kill()
	}
	return err
}

func (h *httpCluster) closeClients() (err error) {
	if h.store != nil {
		err = h.store.Close(context.Background())
	}
	for _, c := range h.conns {
		c.Close()
	}
	return err
}

// WaitUntil polls cond until it returns true, for at most two minutes. The error for a timeout
// includes the description of the condition.
func WaitUntil(description string, cond func() bool) error {
	for began := time.Now(); !cond(); <-time.After(pollInterval) {
		if time.Since(began) > requestTimeout {
			return fmt.Errorf("timed out waiting until %s", description)
		}
	}
	return nil
}

// sessionCluster accesses the cluster through the Go client, as an application would.
type sessionCluster struct{ *httpCluster }

func (s sessionCluster) Writer(workload string) (func(uint64) error, error) {
	switch workload {
	case StrictSpread:
		return nil, nil
	case StrictGet:
		return func(order uint64) error { return s.loadOrder(goclient.SessionOptions{}, order) }, nil
	case PutLocal, StrictPut32, StrictPut256:
		return func(order uint64) error { return s.saveOrder(goclient.SessionOptions{}, order) }, nil
	case PutMajority:
		return func(order uint64) error {
			return s.saveOrder(goclient.SessionOptions{Replicas: goclient.Majority}, order)
		}, nil
	}
	return func(key uint64) error {
		_, ok, err := goclient.PutValue(context.Background(), s.store, goclient.Value[string]{Key: "keys/" + strconv.FormatUint(key, 10), Value: RaftValue})
		if err == nil && !ok {
			err = errors.New("the key to create already exists")
		}
		return err
	}, nil
}

func (h *httpCluster) saveOrder(o goclient.SessionOptions, order uint64) error {
	ctx, s, doc := context.Background(), h.store.SessionWith(o), json.RawMessage(h.orders(nil, order))
	return errors.Join(s.Store(ctx, &doc, "orders/"+strconv.FormatUint(order, 10), goclient.InCollection("Orders")), s.SaveChanges(ctx))
}
