package workload

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// echoTimeout is how long a round may overrun before the echo server counts as unresponsive.
const echoTimeout = 10 * time.Second

// RunEcho measures the round trips per second of 1 and of 32 clients to "rookery-net echo". Each
// message has the size of an order, so the results are the network baseline of the get workloads.
func RunEcho(c *Config, subject string, s Server) ([]Result, error) {
	if err := c.validate([]string{"echo/1", "echo/32"}); err != nil {
		return nil, err
	}
	address, isTCP := strings.CutPrefix(s.URL, "tcp://")
	switch {
	case s.Bin != "" && s.URL == "":
		p, err := startProcess(s, append([]string{"echo"}, s.Args...), "Listening on ")
		if err != nil {
			return nil, err
		}
		defer p.stop()
		address = p.url
	case s.Bin != "" || !isTCP:
		return nil, errors.New("use either -bin path/to/rookery-net or -url tcp://host:port")
	}
	r := results{subject: subject}
	for range c.Rounds {
		for _, clients := range []int{1, 32} {
			name := fmt.Sprintf("echo/%d", clients)
			if !c.wants(name) {
				continue
			}
			rate, err := measureEcho(c, address, clients)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			r.add(name, "1/s", rate)
		}
	}
	return r.list, nil
}

func measureEcho(c *Config, address string, clients int) (float64, error) {
	conns := make([]net.Conn, clients)
	for i := range conns {
		conn, err := net.DialTimeout("tcp", address, echoTimeout)
		if err != nil {
			return 0, err
		}
		defer conn.Close()
		if err := conn.SetDeadline(time.Now().Add(c.warmUp() + c.duration() + echoTimeout)); err != nil {
			return 0, err
		}
		conns[i] = conn
	}
	return measure(c, clients, func(g int) (func() error, int) {
		message := make([]byte, orderBytes)
		return func() error {
			if _, err := conns[g].Write(message); err != nil {
				return err
			}
			_, err := io.ReadFull(conns[g], message)
			return err
		}, 1
	}, nil)
}
