package main

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// serve calls handle in a new goroutine for each connection, and closes the connection afterward.
// When ctx is canceled, serve closes l and all connections, and waits for the handlers.
func serve(ctx context.Context, l net.Listener, log *slog.Logger, handle func(context.Context, net.Conn) error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer closeWith(ctx, l)()
	slots := make(chan struct{}, connectionsMax)
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			log.Warn("failed to accept connection", "err", err)
			sleep(ctx, acceptRetryDelay)
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			defer closeWith(ctx, conn)()
			// Health checks connect and send nothing, so io.EOF is not worth a warning.
			if err := handle(ctx, conn); err != nil && !errors.Is(err, io.EOF) && ctx.Err() == nil {
				log.Warn("connection failed", "from", conn.RemoteAddr(), "err", err)
			}
		})
	}
}

// closeWith closes c when ctx is canceled or when closeNow is called. Cancellation resets a
// connection, so that its peer does not take a truncated stream for a complete one.
func closeWith(ctx context.Context, c io.Closer) (closeNow func()) {
	stop := context.AfterFunc(ctx, func() {
		if conn, ok := c.(net.Conn); ok {
			reset(conn)
		} else {
			c.Close()
		}
	})
	return func() {
		stop()
		c.Close()
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

func dial(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
}

// dialTLS returns a connection that has completed its handshake. Its deadline is still set.
func dialTLS(ctx context.Context, address string, config *tls.Config) (*tls.Conn, error) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: config}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	setTimeout(conn, handshakeTimeout)
	return conn.(*tls.Conn), nil
}

func setTimeout(conn net.Conn, d time.Duration) {
	_ = conn.SetDeadline(time.Now().Add(d)) // the next read or write reports a broken connection
}

// join clears the deadlines of two TCP or TLS connections, and copies data between them until both
// directions have ended. The caller closes the connections.
func join(a, b net.Conn) { joinWithResetWait(a, b, resetWaitMax) }

// joinWithResetWait is like join, with resetWait in place of resetWaitMax.
func joinWithResetWait(a, b net.Conn, resetWait time.Duration) {
	_ = a.SetDeadline(time.Time{})
	_ = b.SetDeadline(time.Time{})
	// If the process is killed, the kernel closes its sockets. That must not look like the end of
	// the data either.
	setLinger(a, lingerReset)
	setLinger(b, lingerReset)
	defer setLinger(a, lingerDefault)
	defer setLinger(b, lingerDefault)
	left, right := newJoinedConn(a, resetWait), newJoinedConn(b, resetWait)
	var wg sync.WaitGroup
	wg.Go(func() { forward(left, right) })
	forward(right, left)
	wg.Wait()
}

// joinedConn is a connection that one goroutine reads and another writes.
//
// The kernel reports a reset only to the first operation on a socket. If that is a write, reads
// report an ordinary end of the data, so the writer has to pass the reset on to the reader.
type joinedConn struct {
	conn      net.Conn
	resetWait time.Duration // how long wasReset waits for a write
	writing   chan struct{} // has an element during a write
	isReset   atomic.Bool   // a write has failed with ECONNRESET
}

func newJoinedConn(conn net.Conn, resetWait time.Duration) *joinedConn {
	return &joinedConn{conn: conn, resetWait: resetWait, writing: make(chan struct{}, 1)}
}

// write calls op, which writes to c.conn, and records whether it has seen a reset. EPIPE does not
// count, because it also follows an orderly close.
func (c *joinedConn) write(op func() error) error {
	c.writing <- struct{}{}
	defer func() { <-c.writing }()
	err := op()
	if errors.Is(err, syscall.ECONNRESET) {
		c.isReset.Store(true)
	}
	return err
}

// wasReset reports whether the io.EOF that a read has just returned hides a reset. It waits for a
// write in progress, which may have seen the reset without having returned yet.
func (c *joinedConn) wasReset() bool {
	select {
	case c.writing <- struct{}{}:
		<-c.writing
	case <-time.After(c.resetWait):
	}
	return c.isReset.Load()
}

// forward copies src to dst, and passes on how src ended: with a half-close or with a reset.
//
// It avoids io.Copy, which on Linux holds a pipe, and thus two more file descriptors, for as long
// as it waits for a socket.
func forward(dst, src *joinedConn) {
	buf := make([]byte, bufferBytesMin)
	for {
		n, err := src.conn.Read(buf)
		send := func() error {
			_, err := dst.conn.Write(buf[:n])
			return err
		}
		if n > 0 && dst.write(send) != nil {
			// The opposite direction may still be delivering the last response from dst.
			setTimeout(src.conn, drainTimeout)
			return
		}
		switch {
		case errors.Is(err, io.EOF) && !src.wasReset():
			_ = dst.write(func() error { return closeWrite(dst.conn) }) // closeWrite handles its failure
			return
		case err != nil:
			reset(dst.conn)
			return
		case n == len(buf) && n < bufferBytesMax:
			buf = make([]byte, 2*n)
		}
	}
}

// closeWrite ends the outgoing direction of a TCP or TLS connection.
func closeWrite(conn net.Conn) error {
	err := conn.(interface{ CloseWrite() error }).CloseWrite()
	if err != nil {
		setTimeout(conn, drainTimeout) // the peer will not see the end, so do not wait for it
	}
	return err
}

// reset closes conn so that its peer gets an error instead of the end of the data.
func reset(conn net.Conn) {
	setLinger(conn, lingerReset)
	socketOf(conn).Close()
}

// Arguments of net.TCPConn.SetLinger, which select what closing a socket does.
const (
	lingerReset   = 0
	lingerDefault = -1 // The remaining data is sent, followed by its end.
)

func setLinger(conn net.Conn, seconds int) {
	if tcpConn, ok := socketOf(conn).(*net.TCPConn); ok {
		_ = tcpConn.SetLinger(seconds) // fails only if the connection is already closed
	}
}

// socketOf returns the connection below TLS and other wrappers.
func socketOf(conn net.Conn) net.Conn {
	if outer, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return socketOf(outer.NetConn())
	}
	return conn
}
