package main

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// relay is the end of a tunnel to which clients and agents connect.
type relay struct {
	config   *tls.Config
	log      *slog.Logger
	requests chan streamID // received by any control connection
	pending  sync.Map      // maps a streamID to its *pendingClient
}

// pendingClient is a client that waits for an agent. The goroutine that removes it from
// relay.pending decides whether it is served or has timed out.
type pendingClient struct {
	conn net.Conn
	done chan struct{} // closed when its stream has ended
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
	r := &relay{config: config, log: c.log, requests: make(chan streamID)}
	var wg sync.WaitGroup
	wg.Go(func() { serve(ctx, agents, c.log, r.handleAgent) })
	serve(ctx, clients, c.log, r.handleClient)
	wg.Wait()
	return nil
}

// handleClient requests a stream for conn, and waits until handleAgent has finished with conn.
func (r *relay) handleClient(ctx context.Context, conn net.Conn) error {
	// IDs are random, so that a stream requested before a restart matches no new client.
	id := 1 + rand.N[streamID](math.MaxUint64)
	client := &pendingClient{conn: conn, done: make(chan struct{})}
	r.pending.Store(id, client)
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	select {
	case r.requests <- id:
	case <-ctx.Done():
	}
	select {
	case <-client.done:
	case <-ctx.Done():
	}
	if _, unclaimed := r.pending.LoadAndDelete(id); unclaimed {
		reset(conn)
		return errors.New("no agent opened a stream in time")
	}
	<-client.done
	return nil
}

func (r *relay) handleAgent(ctx context.Context, socket net.Conn) error {
	setTimeout(socket, handshakeTimeout)
	conn := tls.Server(socket, r.config)
	id, err := readID(conn)
	if err != nil {
		return err
	}
	if id == controlID {
		r.log.Info("agent connected", "from", conn.RemoteAddr())
		r.serveControl(ctx, conn)
		r.log.Info("agent disconnected", "from", conn.RemoteAddr())
		return nil
	}
	value, ok := r.pending.LoadAndDelete(id)
	if !ok {
		return errors.New("the client of the stream has timed out")
	}
	client := value.(*pendingClient)
	defer close(client.done)
	join(client.conn, conn)
	return nil
}

// serveControl sends requests and heartbeats to an agent until the agent stops responding.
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
	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()
	for id := controlID; writeID(conn, id) == nil; {
		select {
		case id = <-r.requests:
		case <-heartbeat.C:
			id = controlID
		case <-ctx.Done():
			return
		}
	}
}
