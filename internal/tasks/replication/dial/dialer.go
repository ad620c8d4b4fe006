package dial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// Topology holds the database ID and the addresses that the other cluster has reported. The task's
// owner saves it, so that the next owner can connect even if the nodes in the connection string are
// unavailable.
type Topology struct {
	DatabaseID string   `json:",omitempty"`
	URLs       []string `json:",omitempty"`
	Last       string   `json:",omitempty"` // the last address that worked
}

// Dialer connects to one database. It is not safe for concurrent use.
type Dialer struct {
	Known Topology

	to        connection.RavenSettings
	client    *remote.Client
	anonymous *remote.Client // like client, but without the API key
}

// Connection is a byte stream to a node. The caller must close it.
type Connection struct {
	net.Conn
	Response
	URL string
}

// New returns a Dialer without connecting. It returns the errors of remote.New.
func New(to connection.RavenSettings, node connection.Node) (d *Dialer, err error) {
	d = &Dialer{to: to}
	d.to.URLs = nil
	for _, address := range to.URLs {
		d.to.URLs = append(d.to.URLs, strings.TrimRight(address, "/"))
	}
	if d.client, err = remote.New(to, node); err != nil {
		return nil, err
	}
	to.APIKey = ""
	d.anonymous, err = remote.New(to, node)
	return d, err
}

// Close closes the idle connections left by earlier attempts.
func (d *Dialer) Close() {
	d.client.Close()
	d.anonymous.Close()
}

// attempt is one connection attempt.
type attempt struct {
	url   string
	force bool // ask the node to serve the connection even though it prefers another node
}

// Connect tries each address once, in this order: the last one that worked, those in the connection
// string, and those learned from the other cluster. query holds the route's parameters other than
// the database. The connection is closed when ctx is canceled. If all attempts fail, the error is
// an *UnreachableError.
func (d *Dialer) Connect(ctx context.Context, query url.Values) (*Connection, error) {
	var queue []attempt
	for _, address := range slices.Concat([]string{d.Known.Last}, d.to.URLs, d.Known.URLs) {
		if slices.Contains(d.to.URLs, address) || slices.Contains(d.Known.URLs, address) {
			queue = append(queue, attempt{url: address})
		}
	}
	failed, tried := &UnreachableError{Database: d.to.Database}, map[attempt]bool{}
	for len(queue) > 0 && len(tried) < len(d.to.URLs)+2*LearnedMax && ctx.Err() == nil {
		next := queue[0]
		if queue = queue[1:]; tried[next] {
			continue
		}
		tried[next] = true
		conn, err := d.try(ctx, next, query)
		if err == nil {
			d.Known = Topology{DatabaseID: conn.DatabaseID, URLs: conn.URLs, Last: conn.URL}
			return conn, nil
		}
		if other, ok := errors.AsType[*misdirectedError](err); ok {
			d.Known.DatabaseID, d.Known.URLs = other.DatabaseID, other.URLs
			if queue = append(other.attempts(next.url), queue...); other.Otherwise {
				continue
			}
		}
		failed.add(next.url, slices.Contains(d.to.URLs, next.url), err)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, failed
}

func (d *Dialer) try(ctx context.Context, a attempt, query url.Values) (*Connection, error) {
	q, timeout := url.Values{"database": {d.to.Database}}, attemptTimeout
	maps.Copy(q, query)
	if a.force {
		q.Set("here", "true")
	}
	learned := !slices.Contains(d.to.URLs, a.url)
	if learned { // Behind a tunnel, a learned address may lead to an unrelated local database with the same name.
		q.Set("databaseId", d.Known.DatabaseID)
		timeout = learnedTimeout
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	up := &upgradeTransport{client: d.client}
	socket, _, err := websocket.Dial(limited, a.url+Path+"?"+q.Encode(), &websocket.DialOptions{HTTPClient: &http.Client{Transport: up}}) //nolint:bodyclose // the WebSocket owns the body
	switch {
	case err == nil:
		return &Connection{Conn: Stream(ctx, socket), Response: up.response, URL: a.url}, nil
	case limited.Err() != nil:
		return nil, fmt.Errorf("no response within %v: check the firewall", timeout)
	case up.err == nil:
		return nil, errors.New("the response does not open a WebSocket: let the proxy pass the headers Upgrade and Connection")
	}
	if refusal, ok := errors.AsType[*remote.RefusedError](up.err); ok && !learned {
		return nil, d.explain(limited, a.url, refusal, up.err)
	}
	return nil, up.err
}

// upgradeTransport sends one WebSocket upgrade request. It turns every unexpected response into an
// error, so redirects are not followed.
type upgradeTransport struct {
	client   *remote.Client
	response Response
	err      error
}

func (u *upgradeTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := u.client.RoundTrip(req)
	if u.err = err; err != nil {
		return nil, err
	}
	answer, ok := parseResponse(resp.Header.Get(ResponseHeader), req.URL.Scheme)
	switch {
	case ok && resp.StatusCode == http.StatusSwitchingProtocols:
		u.response = answer
		return resp, nil
	case ok && resp.StatusCode == http.StatusMisdirectedRequest:
		u.err = &misdirectedError{answer}
	case resp.StatusCode == http.StatusSwitchingProtocols: // do not read the body, which never ends
		u.err = &remote.RefusedError{Status: resp.StatusCode}
	default:
		u.err = remote.Refusal(resp)
	}
	_ = resp.Body.Close() // the body is no longer needed
	return nil, u.err
}
