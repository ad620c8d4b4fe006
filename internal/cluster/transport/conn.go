package transport

import (
	"bufio"
	"net"
	"sync"
	"time"
)

// Conn is a connection to another node after its greeting. One goroutine may send while another one receives.
type Conn struct {
	Peer    Identity // as it has greeted
	Service string   // what the connection is for
	Version int      // of the protocol, that both speak

	postsAs uint64 // the Raft id under which this node has opened it for a lane; 0 for other connections

	conn *lively
	r    *bufio.Reader
	buf  []byte // of the last message

	writeMu sync.Mutex // guards what follows
	w       *bufio.Writer
	wrote   bool // since the last look of keepAlive

	probe  chan struct{} // capacity 1: show a sign of life at once
	closed chan struct{}
	close  func() error // once
}

// lively ends a connection on which nothing moves.
type lively struct {
	net.Conn
	silence time.Duration
}

func (l *lively) Read(b []byte) (int, error) {
	if err := l.SetReadDeadline(time.Now().Add(l.silence)); err != nil {
		return 0, err
	}
	return l.Conn.Read(b)
}

func (l *lively) Write(b []byte) (int, error) {
	if err := l.SetWriteDeadline(time.Now().Add(l.silence)); err != nil {
		return 0, err
	}
	return l.Conn.Write(b)
}

func (e *Endpoint) newConn(conn net.Conn, r *bufio.Reader, silence time.Duration) *Conn {
	c := &Conn{conn: &lively{Conn: conn, silence: silence}, probe: make(chan struct{}, 1), closed: make(chan struct{})}
	r.Reset(c.conn) // the greeting was read to its end: nobody sends more before it is answered
	c.r, c.w = r, bufio.NewWriterSize(c.conn, bufferBytes)
	c.close = sync.OnceValue(func() error {
		close(c.closed)
		e.forget(c)
		return conn.Close()
	})
	return c
}

// Send sends a message. kind is the caller's, above 0.
func (c *Conn) Send(kind byte, body []byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if err := c.put(kind, body); err != nil {
		return err
	}
	return c.w.Flush()
}

// put is Send that leaves the end of the message in the buffer. writeMu is held.
func (c *Conn) put(kind byte, body []byte) error {
	c.wrote = true
	return writeMessage(c.w, kind, body)
}

// Receive waits for the next message. Its bytes are valid until the next call. After an error the connection is of no use.
func (c *Conn) Receive() (kind byte, body []byte, err error) { return c.ReceiveUpto(MessageBytesMax) }

// ReceiveUpto is Receive for a message of at most so many bytes. A longer one is not read: *MessageTooLargeError.
func (c *Conn) ReceiveUpto(bytesMax int) (kind byte, body []byte, err error) {
	for {
		if cap(c.buf) > bufferBytes {
			c.buf = nil // one large message does not keep its memory
		}
		kind, c.buf, err = readMessage(c.r, c.buf[:0], bytesMax)
		if err != nil || kind != kindPing {
			return kind, c.buf, err
		}
	}
}

// LocalAddr returns this node's end of the connection.
func (c *Conn) LocalAddr() net.Addr { return c.conn.LocalAddr() }

// Close ends the connection; who waits on it gets an error. Idempotent.
func (c *Conn) Close() error { return c.close() }

// keepAlive shows the other side that this one is there, until Close.
func (c *Conn) keepAlive() {
	clock := time.NewTicker(c.conn.silence / pingsPerSilence)
	defer clock.Stop()
	for {
		select {
		case <-c.closed:
			return
		case <-clock.C:
		case <-c.probe:
			if c.writeMu.TryLock() { // else somebody is writing, and will see
				c.wrote = false // what was written may have gone nowhere
				c.writeMu.Unlock()
			}
		}
		if err := c.ping(); err != nil {
			_ = c.Close() // whoever uses it gets to know
			return
		}
	}
}

// isOf tells whether the other side is that start of its node.
func (c *Conn) isOf(run uint32) bool {
	return len(c.Peer.Runs) > 0 && c.Peer.Runs[len(c.Peer.Runs)-1] == run
}

func (c *Conn) ping() error {
	if !c.writeMu.TryLock() {
		return nil // somebody is writing
	}
	defer c.writeMu.Unlock()
	if c.wrote {
		c.wrote = false
		return nil
	}
	if err := writeMessage(c.w, kindPing, nil); err != nil {
		return err
	}
	return c.w.Flush()
}
