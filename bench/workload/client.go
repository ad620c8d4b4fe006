package workload

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"time"
)

const (
	dialTimeout = 10 * time.Second
	// limits each request of doExpectSuccess and doJSON, and each wait for a condition
	requestTimeout = 2 * time.Minute
	// connLifetime is the initial deadline of a connection, so that a hung server fails the run
	// instead of blocking it. doExpectSuccess replaces it with requestTimeout.
	connLifetime = 10 * time.Minute
)

// client is a minimal HTTP/1.1 client for one connection, designed to take little CPU from a server
// on the same machine. It sends each request with one write, keeps almost no response headers, and
// discards response bodies by default. It is not suitable for general use.
type client struct {
	conn        net.Conn
	in          *bufio.Reader
	host        string
	out         []byte
	ifNoneMatch string // sent as If-None-Match, unless empty
	etag        []byte // from the last response that had an ETag header

	responseBody *bytes.Buffer // receives the bodies of responses; nil discards them

	hasRetryAfter bool // whether the last response had a Retry-After header

	extraHeader []byte // an additional request header line, without CRLF
	// position is the Rookery-Position header of the last response that had one. The response to a
	// retryable write has this header, which identifies the write, so that a read on another node
	// can wait for it.
	position []byte
}

// parseHost returns the host:port of an http URL.
func parseHost(address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" || u.Host == "" {
		return "", fmt.Errorf("-url %q: want http://host:port", address)
	}
	return u.Host, nil
}

func dial(host string) (*client, error) {
	conn, err := net.DialTimeout("tcp", host, dialTimeout)
	if err != nil {
		return nil, err
	}
	if err := conn.SetDeadline(time.Now().Add(connLifetime)); err != nil {
		return nil, err
	}
	return &client{conn: conn, in: bufio.NewReaderSize(conn, 16<<10), host: host}, nil
}

// startTLS switches the client to TLS. Call it before the first request.
func (c *client) startTLS(config *tls.Config) *tls.Conn {
	conn := tls.Client(c.conn, config)
	c.conn = conn
	c.in.Reset(conn)
	return conn
}

func (c *client) close() { c.conn.Close() }

// do sends a request whose target is the concatenation of base, path and id in decimal. It returns
// the response status.
func (c *client) do(method, base, path string, id uint64, body []byte) (int, error) {
	c.startRequest(method)
	c.out = append(append(c.out, base...), path...)
	c.out = strconv.AppendUint(c.out, id, 10)
	return c.finishRequest(body)
}

// doExpectSuccess sends a request, and returns an error unless the response status is 2xx.
func (c *client) doExpectSuccess(method, target string, body []byte) error {
	if err := c.conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return err
	}
	c.startRequest(method)
	c.out = append(c.out, target...)
	status, err := c.finishRequest(body)
	if err == nil && status/100 != 2 {
		err = fmt.Errorf("%s %s: status %d", method, target, status)
	}
	return err
}

func (c *client) startRequest(method string) {
	c.out = append(append(c.out[:0], method...), ' ')
}

// finishRequest completes the request whose method and target are in c.out, sends it, and reads the
// whole response. It returns the status.
func (c *client) finishRequest(body []byte) (int, error) {
	c.out = append(append(c.out, " HTTP/1.1\r\nHost: "...), c.host...)
	if c.ifNoneMatch != "" {
		c.out = append(append(c.out, "\r\nIf-None-Match: "...), c.ifNoneMatch...)
	}
	if len(c.extraHeader) > 0 {
		c.out = append(append(c.out, "\r\n"...), c.extraHeader...)
	}
	if body != nil {
		c.out = append(c.out, "\r\nContent-Type: application/json\r\nContent-Length: "...)
		c.out = strconv.AppendInt(c.out, int64(len(body)), 10)
	}
	c.out = append(append(c.out, "\r\n\r\n"...), body...)
	if _, err := c.conn.Write(c.out); err != nil {
		return 0, err
	}
	return c.readResponse()
}

// stream sends a request with a chunked body, calling nextChunk for each chunk until it returns
// false. It returns an error unless the response status is 2xx. The server may close the connection
// afterwards.
func (c *client) stream(method, target string, nextChunk func(dst []byte) (_ []byte, more bool)) error {
	c.startRequest(method)
	c.out = append(append(c.out, target...), " HTTP/1.1\r\nHost: "...)
	c.out = append(append(c.out, c.host...), "\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"...)
	var body []byte
	for more := true; more; c.out = c.out[:0] {
		body, more = nextChunk(body[:0])
		c.out = fmt.Appendf(c.out, "%x\r\n", len(body))
		c.out = append(append(c.out, body...), "\r\n"...)
		if !more {
			c.out = append(c.out, "0\r\n\r\n"...)
		}
		if _, err := c.conn.Write(c.out); err != nil {
			return fmt.Errorf("%s %s: %w", method, target, err)
		}
	}
	status, err := c.readResponse()
	if err == nil && status/100 != 2 {
		err = fmt.Errorf("%s %s: status %d", method, target, status)
	}
	return err
}

// readResponse reads the status line, the headers and the body, and returns the status.
func (c *client) readResponse() (int, error) {
	line, err := c.in.ReadSlice('\n')
	if err != nil {
		return 0, err
	}
	if len(line) < len("HTTP/1.1 200") || !bytes.HasPrefix(line, []byte("HTTP/1.1 ")) {
		return 0, fmt.Errorf("malformed status line %.40q", line)
	}
	status, err := strconv.Atoi(string(line[9:12]))
	if err != nil {
		return 0, fmt.Errorf("status %.3q: %w", line[9:12], err)
	}
	length, chunked, err := c.readHeaders()
	switch {
	case err != nil:
		return 0, err
	case chunked:
		err = c.readChunks()
	case status == 204 || status == 304:
	case length < 0:
		err = errors.New("response must have a Content-Length or be chunked")
	default:
		err = c.readBody(length)
	}
	return status, err
}

// readHeaders reads the response headers, including the empty line after them. length is -1 if
// there is no Content-Length.
func (c *client) readHeaders() (length int, chunked bool, err error) {
	length = -1
	c.hasRetryAfter = false
	for {
		line, err := c.in.ReadSlice('\n')
		if err != nil {
			return 0, false, err
		}
		line = bytes.TrimRight(line, "\r\n")
		if len(line) == 0 {
			return length, chunked, nil
		}
		name, value, _ := bytes.Cut(line, []byte(":"))
		switch {
		case bytes.EqualFold(name, []byte("Content-Length")):
			if length, err = strconv.Atoi(string(bytes.TrimSpace(value))); err != nil {
				return 0, false, fmt.Errorf("content length: %w", err)
			}
		case bytes.EqualFold(name, []byte("ETag")):
			c.etag = append(c.etag[:0], bytes.TrimSpace(value)...)
		case bytes.EqualFold(name, []byte("Rookery-Position")):
			c.position = append(c.position[:0], bytes.TrimSpace(value)...)
		case bytes.EqualFold(name, []byte("Retry-After")):
			c.hasRetryAfter = true
		case bytes.EqualFold(name, []byte("Transfer-Encoding")):
			chunked = true
		}
	}
}

// readChunks reads a chunked body (RFC 9112, section 7.1).
func (c *client) readChunks() error {
	for {
		line, err := c.in.ReadSlice('\n')
		if err != nil {
			return err
		}
		size, err := strconv.ParseUint(string(bytes.TrimSpace(line)), 16, 31)
		if err != nil {
			return fmt.Errorf("chunk size: %w", err)
		}
		if err := c.readBody(int(size)); err != nil {
			return err
		}
		if _, err := c.in.Discard(len("\r\n")); err != nil {
			return err
		}
		if size == 0 {
			return nil
		}
	}
}

// readBody consumes length bytes of a response's body.
func (c *client) readBody(length int) (err error) {
	if c.responseBody == nil {
		_, err = c.in.Discard(length)
	} else {
		_, err = io.CopyN(c.responseBody, c.in, int64(length))
	}
	return err
}
