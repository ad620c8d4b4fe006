package main

import "time"

const (
	// connectionsMax limits the connections of one listener. Further clients wait in the kernel's
	// backlog.
	connectionsMax = 50_000
	// A copy buffer starts small, so that idle connections are cheap, and grows with the traffic.
	bufferBytesMin = 512
	bufferBytesMax = 32 << 10
	// helloBytesMax limits the data that the proxy buffers while it looks for a server name.
	helloBytesMax = 64 << 10
	// secretBytesMin discourages passwords: a client of a relay can test guesses offline.
	secretBytesMin = 32

	// dialTimeout is short, so that another backend or agent can be tried before the client gives up.
	dialTimeout = 3 * time.Second
	// handshakeTimeout limits each step before data flows, so that silent peers hold no resources.
	handshakeTimeout = 10 * time.Second
	// drainTimeout limits the delivery of the last data of a peer that has closed its connection.
	drainTimeout = 5 * time.Second
	// resetWaitMax limits how long a half-close waits for a write in the opposite direction. A
	// reset ends a write at once, so a write that takes longer is only waiting for a slow reader.
	resetWaitMax = 250 * time.Millisecond
	// acceptRetryDelay is the delay after Accept fails, for example with too many open files.
	acceptRetryDelay = time.Second
	// backendRetryDelay is how long the proxy avoids a backend after a failure to connect.
	backendRetryDelay = 5 * time.Second

	// Heartbeats reveal a vanished end of a tunnel, and keep the entries of NAT routers alive.
	heartbeatInterval = 5 * time.Second
	heartbeatTimeout  = 3 * heartbeatInterval
	// agentPollInterval is how often a relay checks for a new agent while a client waits for one.
	agentPollInterval = 100 * time.Millisecond
	// The delay before an agent reconnects doubles with each failure.
	reconnectDelayMin = 100 * time.Millisecond
	reconnectDelayMax = 5 * time.Second
)
