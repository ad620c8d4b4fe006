package main

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// relay is the end of a tunnel to which clients and agents connect.
type relay struct {
	config  *tls.Config
	log     *slog.Logger
	pending sync.Map // maps a streamID to its streamRequest

	mu     sync.Mutex     // guards agents
	agents []*controlConn // least recently used first
}

// controlConn is the control connection of an agent.
type controlConn struct {
	conn   net.Conn
	closed <-chan struct{}
}

// pendingClient is a client that waits for an agent. The goroutine that sets claimed decides
// whether it is served or has timed out.
type pendingClient struct {
	conn    net.Conn
	claimed atomic.Bool
	done    chan struct{} // closed when its stream has ended
}

// streamRequest records which agent was sent a stream ID, and for which client.
type streamRequest struct {
	client *pendingClient
	agent  *controlConn
}

func runRelay(ctx context.Context, c *command) error {
	clientAddress := c.listenFlag()
	agentAddress := c.flags.String("agent-listen", defaultAddress, "`ADDRESS` for agents")
	secretPath := c.secretFlag()
	if err := c.parseAddresses(0); err != nil {
		return err
	}
	config, err := loadTunnelTLS(*secretPath, relayRole, agentRole)
	if err != nil {
		return err
	}
	clients, err := c.listen("Listening on", *clientAddress)
	if err != nil {
		return err
	}
	defer clients.Close()
	agents, err := c.listen("Listening for agents on", *agentAddress)
	if err != nil {
		return err
	}
	r := &relay{config: config, log: c.log}
	var wg sync.WaitGroup
	wg.Go(func() { serve(ctx, agents, c.log, r.handleAgent) })
	serve(ctx, clients, c.log, r.handleClient)
	wg.Wait()
	return nil
}

// handleClient requests a stream for conn from one agent after another, and waits until
// handleAgent has finished with conn.
func (r *relay) handleClient(ctx context.Context, conn net.Conn) error {
	client := &pendingClient{conn: conn, done: make(chan struct{})}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	var tried []*controlConn
	for ctx.Err() == nil && !client.claimed.Load() {
		delay := agentPollInterval
		if next := r.nextAgent(tried); next != nil {
			tried = append(tried, next)
			// IDs are random, so that a stream requested before a restart matches no new client.
			id := 1 + rand.N[streamID](math.MaxUint64)
			r.pending.Store(id, streamRequest{client: client, agent: next})
			defer r.pending.Delete(id) // a slow agent may still be the first to open a stream
			if writeID(next.conn, id) == nil {
				delay = dialTimeout
			}
		}
		select {
		case <-time.After(delay):
		case <-client.done:
		case <-ctx.Done():
		}
	}
	if client.claimed.CompareAndSwap(false, true) {
		reset(conn)
		return errors.New("no agent opened a stream in time")
	}
	<-client.done
	return nil
}

// nextAgent returns the least recently used agent that is not in tried, or nil.
func (r *relay) nextAgent(tried []*controlConn) *controlConn {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, c := range r.agents {
		if !slices.Contains(tried, c) {
			r.agents = append(slices.Delete(r.agents, i, i+1), c)
			return c
		}
	}
	return nil
}

func (r *relay) addAgent(c *controlConn) (remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.agents = append(r.agents, c)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.agents = slices.DeleteFunc(r.agents, func(other *controlConn) bool { return other == c })
	}
}

func (r *relay) handleAgent(ctx context.Context, socket net.Conn) error {
	setTimeout(socket, handshakeTimeout)
	conn := tls.Server(tunnelSocket{socket}, r.config)
	id, err := readID(conn)
	if errors.Is(err, errTruncated) {
		return nil // Health checks connect and send nothing.
	}
	if err != nil {
		return err
	}
	if id == controlID {
		r.log.Info("agent connected", "from", conn.RemoteAddr())
		r.serveControl(ctx, conn)
		r.log.Info("agent disconnected", "from", conn.RemoteAddr())
		return nil
	}
	value, _ := r.pending.Load(id)
	request, ok := value.(streamRequest)
	if !ok || !request.client.claimed.CompareAndSwap(false, true) {
		return nil // the client has timed out, or another agent was faster
	}
	go func() {
		defer close(request.client.done)
		join(request.client.conn, conn)
	}()
	select {
	case <-request.client.done:
	case <-request.agent.closed:
		reset(request.client.conn)
		reset(conn)
		<-request.client.done
	}
	return nil
}

// serveControl makes an agent available to clients until it stops responding to heartbeats.
func (r *relay) serveControl(ctx context.Context, conn net.Conn) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() {
		defer cancel()
		for {
			setTimeout(conn, heartbeatTimeout)
			if _, err := readID(conn); err != nil {
				return
			}
		}
	})
	defer r.addAgent(&controlConn{conn: conn, closed: ctx.Done()})()
	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()
	for writeID(conn, controlID) == nil {
		select {
		case <-heartbeat.C:
		case <-ctx.Done():
			return
		}
	}
}
