package main

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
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
func dialTLS(ctx context.Context, address string, config *tls.Config, timeout time.Duration) (*tls.Conn, error) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: timeout}, Config: config}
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
func join(a, b net.Conn) {
	_ = a.SetDeadline(time.Time{})
	_ = b.SetDeadline(time.Time{})
	var wg sync.WaitGroup
	wg.Go(func() { forward(a, b) })
	forward(b, a)
	wg.Wait()
}

// forward copies src to dst, and passes on how src ended: with a half-close or with a reset.
//
// It avoids io.Copy, which on Linux holds a pipe, and thus two more file descriptors, for as long
// as it waits for a socket.
func forward(dst, src net.Conn) {
	buf := make([]byte, bufferBytesMin)
	for {
		n, err := src.Read(buf)
		if n > 0 {
			if _, err := dst.Write(buf[:n]); err != nil {
				// The opposite direction may still be delivering the last response from dst.
				setTimeout(src, drainTimeout)
				return
			}
		}
		switch {
		case errors.Is(err, io.EOF):
			closeWrite(dst)
			return
		case err != nil:
			reset(dst)
			return
		case n == len(buf) && n < bufferBytesMax:
			buf = make([]byte, 2*n)
		}
	}
}

// closeWrite ends the outgoing direction of a TCP or TLS connection.
func closeWrite(conn net.Conn) {
	if conn.(interface{ CloseWrite() error }).CloseWrite() != nil {
		setTimeout(conn, drainTimeout) // the peer will not see the end, so do not wait for it
	}
}

// reset closes conn so that its peer gets an error instead of the end of the data.
func reset(conn net.Conn) {
	if tlsConn, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = tlsConn.NetConn()
	}
	if tcpConn, ok := conn.(*net.TCPConn); ok {
		_ = tcpConn.SetLinger(0) // fails only if the connection is already closed
	}
	conn.Close()
}
