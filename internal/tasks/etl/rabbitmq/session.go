package rabbitmq

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/base/timespan"
)

// session is one connection to the broker. conn is the AMQP connection, and socket the TCP
// connection below it, which is closed to interrupt a call.
type session struct {
	socket net.Conn
	conn   *amqp.Connection
}

// connect opens a connection and logs in. name is the connection name that operators see. The
// timeout is requestTimeout, unless the URL sets connection_timeout. Even then it is never longer
// than confirmTimeout.
func (a *address) connect(ctx context.Context, name string) (*session, error) {
	config := amqp.Config{
		SASL: []amqp.Authentication{a.PlainAuth()}, Vhost: a.Vhost, Heartbeat: a.heartbeat, ChannelMax: a.ChannelMax,
		FrameSize: 128 << 10, Locale: "en_US",
		Properties: amqp.Table{"product": "Rookery", "connection_name": name},
	}
	tlsConfig := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: a.node.RootCAs, ServerName: cmp.Or(a.ServerName, a.Host)}
	timeout := requestTimeout
	if a.ConnectionTimeout > 0 {
		timeout = min(timespan.FromUnits(int64(a.ConnectionTimeout), time.Millisecond), confirmTimeout)
	}
	dialCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	socket, err := a.node.Policy.Dial(dialCtx, "tcp", net.JoinHostPort(a.Host, strconv.Itoa(a.Port)))
	if err != nil {
		return nil, fmt.Errorf("connect to RabbitMQ: %w", err)
	}
	s := &session{socket: socket}
	err = s.withTimeout(ctx, timeout, func() (err error) {
		stream := socket
		if a.Scheme == "amqps" {
			tlsConn := tls.Client(socket, tlsConfig)
			if err := tlsConn.HandshakeContext(ctx); err != nil {
				return err
			}
			stream = tlsConn
		}
		s.conn, err = amqp.Open(stream, config)
		return err
	})
	if err != nil {
		_ = socket.Close() // the connection has already failed
		return nil, fmt.Errorf("connect to RabbitMQ: %w", err)
	}
	return s, nil
}

var errNoResponse = errors.New("no response from RabbitMQ")

// withTimeout runs work, and closes the socket if work does not finish within timeout or ctx ends.
// The AMQP library does not support contexts.
func (s *session) withTimeout(ctx context.Context, timeout time.Duration, work func() error) error {
	timeoutCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// Ignore the error of Close: the context's error is reported instead.
	stop := context.AfterFunc(timeoutCtx, func() { _ = s.socket.Close() })
	if err := work(); stop() {
		return err
	}
	return cmp.Or(ctx.Err(), fmt.Errorf("%w within %s", errNoResponse, timeout))
}

// withTempChannel calls fn with a new channel, because the broker closes any channel on which it
// rejects a request.
func (s *session) withTempChannel(fn func(ch *amqp.Channel) error) error {
	ch, err := s.conn.Channel()
	if err != nil {
		return err
	}
	defer ch.Close() //nolint:errcheck // every request on it has been answered
	return fn(ch)
}

func (s *session) close() {
	// Ignore errors: the broker notices the disconnect either way.
	_ = s.withTimeout(context.Background(), closeTimeout, s.conn.Close)
	_ = s.socket.Close()
}

// hasReplyCode reports whether err is an AMQP error with the given reply code.
func hasReplyCode(err error, code int) bool {
	e, ok := errors.AsType[*amqp.Error](err)
	return ok && e.Code == code
}

// closeReason returns the error that closed a channel, or err if there is none. closed is the Go
// channel that was passed to NotifyClose.
func closeReason(closed <-chan *amqp.Error, err error) error {
	select {
	case reason := <-closed:
		if reason != nil {
			return reason
		}
	case <-time.After(closeTimeout): // The library marks a channel as closed before it sends the reason.
	}
	return err
}
