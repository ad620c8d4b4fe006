package main

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"sync"
	"time"
)

// agent is the end of a tunnel that connects to the target. The relay cannot choose that target.
type agent struct {
	relay, target string
	config        *tls.Config
	log           *slog.Logger
	streams       sync.WaitGroup
	slots         chan struct{} // has an element for each stream
}

func runAgent(ctx context.Context, c *command) error {
	secretPath := c.secretFlag()
	if err := c.parseAddresses(2); err != nil {
		return err
	}
	config, err := loadTunnelTLS(*secretPath, agentRole, relayRole)
	if err != nil {
		return err
	}
	a := &agent{
		relay:  c.flags.Arg(0),
		target: c.flags.Arg(1),
		config: config,
		log:    c.log,
		slots:  make(chan struct{}, connectionsMax),
	}
	defer a.streams.Wait()
	for delay := reconnectDelayMin; ; delay = min(2*delay, reconnectDelayMax) {
		start := time.Now()
		err := a.serveControl(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if time.Since(start) > reconnectDelayMax {
			delay = reconnectDelayMin
		}
		a.log.Warn("connection to relay failed", "retry_in", delay, "err", err)
		sleep(ctx, delay)
	}
}

// serveControl opens a control connection, and serves its requests until it fails.
func (a *agent) serveControl(ctx context.Context) error {
	conn, err := a.dialRelay(ctx, controlID)
	if err != nil {
		return err
	}
	defer closeWith(ctx, conn)()
	ctx, endStreams := context.WithCancel(ctx)
	defer endStreams()
	a.log.Info("connected to relay", "relay", a.relay)
	for {
		setTimeout(conn, heartbeatTimeout)
		id, err := readID(conn)
		if err != nil {
			return err
		}
		if id != controlID {
			a.startStream(ctx, id)
		} else if err := writeID(conn, controlID); err != nil {
			return err
		}
	}
}

func (a *agent) startStream(ctx context.Context, id streamID) {
	a.slots <- struct{}{}
	a.streams.Go(func() {
		defer func() { <-a.slots }()
		if err := a.serveStream(ctx, id); err != nil && ctx.Err() == nil {
			a.log.Warn("failed to open stream", "err", err)
		}
	})
}

func (a *agent) serveStream(ctx context.Context, id streamID) error {
	// Connect to the relay first, so that the client learns at once if the target is down.
	stream, err := a.dialRelay(ctx, id)
	if err != nil {
		return err
	}
	defer closeWith(ctx, stream)()
	target, err := dial(ctx, a.target)
	if err != nil {
		reset(stream)
		return err
	}
	defer closeWith(ctx, target)()
	join(stream, target)
	return nil
}

func (a *agent) dialRelay(ctx context.Context, id streamID) (net.Conn, error) {
	// There is no other relay to try, so wait for as long as the client does.
	socket, err := (&net.Dialer{Timeout: handshakeTimeout}).DialContext(ctx, "tcp", a.relay)
	if err != nil {
		return nil, err
	}
	setTimeout(socket, handshakeTimeout)
	config := a.config.Clone()
	config.ServerName, _, _ = net.SplitHostPort(a.relay) // A proxy may route by this name.
	conn := tls.Client(tunnelSocket{socket}, config)
	if err = conn.HandshakeContext(ctx); err == nil {
		err = writeID(conn, id)
	}
	if err != nil {
		socket.Close()
		return nil, err
	}
	return conn, nil
}
