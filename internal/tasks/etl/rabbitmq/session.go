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

// session is one connection to the broker.
type session struct {
	socket net.Conn
	conn   *amqp.Connection
}

// connect opens a connection and logs in. name is the connection name that operators see.
func (a *address) connect(ctx context.Context, name string) (*session, error) {
	config := amqp.Config{
		SASL: []amqp.Authentication{a.PlainAuth()}, Vhost: a.Vhost, Heartbeat: a.heartbeat, ChannelMax: a.ChannelMax, FrameSize: 128 << 10, Locale: "en_US",
		Properties: amqp.Table{"product": "Rookery", "connection_name": name},
	}
	secure := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: a.node.RootCAs, ServerName: cmp.Or(a.ServerName, a.Host)}
	timeout := requestTimeout
	if a.ConnectionTimeout > 0 {
		timeout = min(timespan.Of(int64(a.ConnectionTimeout), time.Millisecond), confirmTimeout)
	}
	dialing, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	socket, err := a.node.Policy.Dial(dialing, "tcp", net.JoinHostPort(a.Host, strconv.Itoa(a.Port)))
	if err != nil {
		return nil, fmt.Errorf("connect to RabbitMQ: %w", err)
	}
	s := &session{socket: socket}
	err = s.within(ctx, timeout, func() (err error) {
		stream := socket
		if a.Scheme == "amqps" {
			secured := tls.Client(socket, secure)
			if err := secured.HandshakeContext(ctx); err != nil {
				return err
			}
			stream = secured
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

var errSilent = errors.New("no answer from RabbitMQ")

// withTimeout runs work, and closes the socket if work does not finish within timeout or ctx ends.
// The AMQP library does not support contexts.
func (s *session) within(ctx context.Context, timeout time.Duration, work func() error) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	stop := context.AfterFunc(limited, func() { _ = s.socket.Close() }) // the context's error is reported instead
	if err := work(); stop() {
		return err
	}
	return cmp.Or(ctx.Err(), fmt.Errorf("%w within %s", errSilent, timeout))
}

// withTempChannel calls do with a new channel, because the broker closes any channel on which it
// rejects a request.
func (s *session) aside(do func(ch *amqp.Channel) error) error {
	ch, err := s.conn.Channel()
	if err != nil {
		return err
	}
	defer ch.Close() //nolint:errcheck // all on it has been answered
	return do(ch)
}

func (s *session) close() {
	_ = s.within(context.Background(), closeTimeout, s.conn.Close) // the broker notices the disconnect either way
	_ = s.socket.Close()
}

// hasReplyCode reports whether err is an AMQP error with the given reply code.
func isCode(err error, code int) bool {
	e, ok := errors.AsType[*amqp.Error](err)
	return ok && e.Code == code
}

// closeReason returns the error that closed a channel, or err if there is none. closed is the Go
// channel that was passed to NotifyClose.
func reasonOf(closed <-chan *amqp.Error, err error) error {
	select {
	case why := <-closed:
		if why != nil {
			return why
		}
	case <-time.After(closeTimeout): // The library marks a channel as closed before it sends the reason.
	}
	return err
}
