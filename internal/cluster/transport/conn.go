package transport

import (
	"bufio"
	"io"
	"net"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
)

// Conn is a connection to another node that has completed its handshake. One goroutine may send
// while another one receives.
type Conn struct {
	Peer    Identity // as presented in the handshake
	Service string   // the service that the connection is for
	Version int      // the negotiated protocol version

	laneRaftID uint64 // this node's Raft ID when it opened the connection for a lane; 0 for other connections

	conn *idleTimeoutConn
	r    *bufio.Reader
	buf  []byte // holds the last received message

	writeMu ctxsync.Mutex // guards the fields below
	w       *bufio.Writer
	wrote   bool // something was written since the last keepalive check

	probe     chan struct{} // capacity 1; requests an immediate keepalive
	closed    chan struct{}
	closeOnce func() error // implements Close; only the first call has an effect
}

// idleTimeoutConn fails a read or write that does not complete within timeout.
type idleTimeoutConn struct {
	net.Conn
	timeout time.Duration
}

func (c *idleTimeoutConn) Read(b []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

func (c *idleTimeoutConn) Write(b []byte) (int, error) {
	if err := c.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// newConn wraps conn after its handshake. r is the reader that read the handshake; its buffer is
// reused.
func (e *Endpoint) newConn(conn net.Conn, r *bufio.Reader, idleTimeout time.Duration) *Conn {
	c := &Conn{conn: &idleTimeoutConn{Conn: conn, timeout: idleTimeout}, probe: make(chan struct{}, 1), closed: make(chan struct{})}
	// Reset discards buffered bytes, so the peer must not have sent anything after its handshake
	// message yet. A dialing peer cannot have, because it waits for the handshake response. For an
	// accepting peer, this holds only if its service receives a message before it sends one; losing
	// one of its keepalives is harmless.
	r.Reset(c.conn)
	c.r, c.w = r, bufio.NewWriterSize(c.conn, bufferBytes)
	c.closeOnce = sync.OnceValue(func() error {
		close(c.closed)
		e.untrackConn(c)
		return conn.Close()
	})
	return c
}

// Send sends a message. The caller defines the meaning of kind, which must be greater than 0.
func (c *Conn) Send(kind byte, body []byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if err := c.writeLocked(kind, body); err != nil {
		return err
	}
	return c.w.Flush()
}

// SendFrom is like Send for a body of n > 0 bytes, which it reads a frame at a time. After an error,
// the connection is unusable.
func (c *Conn) SendFrom(kind byte, body io.Reader, n int) error {
	if n > MessageBytesMax {
		return &MessageTooLargeError{Bytes: n}
	}
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	c.wrote = true
	for buf := make([]byte, min(n, frameBodyMax)); n > 0; {
		part := buf[:min(n, len(buf))]
		if _, err := io.ReadFull(body, part); err != nil {
			return err
		}
		n -= len(part)
		if err := writeFrame(c.w, kind, part, n); err != nil {
			return err
		}
	}
	return c.w.Flush()
}

// writeLocked is like Send, but does not flush. writeMu must be held.
func (c *Conn) writeLocked(kind byte, body []byte) error {
	c.wrote = true
	return writeMessage(c.w, kind, body)
}

// Receive waits for the next message. body is valid until the next call. After an error, the
// connection is unusable.
func (c *Conn) Receive() (kind byte, body []byte, err error) {
	return c.ReceiveLimited(MessageBytesMax)
}

// ReceiveLimited is like Receive, but returns a *MessageTooLargeError instead of reading a message
// of more than bytesMax bytes.
func (c *Conn) ReceiveLimited(bytesMax int) (kind byte, body []byte, err error) {
	return c.ReceiveTo(nil, bytesMax)
}

// ReceiveTo is like ReceiveLimited, but returns at most the last MiB of the message, and writes what
// precedes that to head, unless head is nil.
func (c *Conn) ReceiveTo(head io.Writer, bytesMax int) (kind byte, body []byte, err error) {
	for {
		if cap(c.buf) > bufferBytes {
			c.buf = nil // do not retain the memory of one large message
		}
		kind, c.buf, err = readFrames(c.r, c.buf[:0], bytesMax, head)
		if err != nil || kind != kindKeepalive {
			return kind, c.buf, err
		}
	}
}

// LocalAddr returns this node's end of the connection.
func (c *Conn) LocalAddr() net.Addr { return c.conn.LocalAddr() }

// Close closes the connection, and makes blocked calls return an error. It is idempotent.
func (c *Conn) Close() error { return c.closeOnce() }

// keepAlive sends keepalives while the connection is idle, until it is closed.
func (c *Conn) keepAlive() {
	interval := c.conn.timeout / keepalivesPerIdleTimeout
	timer := time.NewTimer(untilKeepalive(interval))
	defer timer.Stop()
	for {
		select {
		case <-c.closed:
			return
		case <-timer.C:
			timer.Reset(untilKeepalive(interval))
		case <-c.probe:
			// If the lock is taken, a write is in progress, and that write will detect a failure.
			if c.writeMu.TryLock() {
				// Force a keepalive even after recent writes: their success does not prove that the
				// peer is still alive.
				c.wrote = false
				c.writeMu.Unlock()
			}
		}
		if err := c.sendKeepaliveIfIdle(); err != nil {
			_ = c.Close() // the next Send or Receive on the connection fails
			return
		}
	}
}

// untilKeepalive returns the time until the next keepalive: interval, or slightly less, so that it ends
// together with the waits of other connections. Waking the process costs more than sending a
// keepalive, and a node has several connections for each database.
func untilKeepalive(interval time.Duration) time.Duration {
	return interval - time.Duration(time.Now().UnixNano())%(interval/keepaliveSlots)
}

// isFromIncarnation reports whether the peer's process is the given incarnation, identified by the
// last random number in its Identity.Runs.
func (c *Conn) isFromIncarnation(incarnation uint32) bool {
	return len(c.Peer.Runs) > 0 && c.Peer.Runs[len(c.Peer.Runs)-1] == incarnation
}

// sendKeepaliveIfIdle sends a keepalive, unless something else has been written since the last
// call.
func (c *Conn) sendKeepaliveIfIdle() error {
	if !c.writeMu.TryLock() {
		return nil // a write is in progress
	}
	defer c.writeMu.Unlock()
	if c.wrote {
		c.wrote = false
		return nil
	}
	if err := writeMessage(c.w, kindKeepalive, nil); err != nil {
		return err
	}
	return c.w.Flush()
}
