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

// Known is what the other cluster has told of itself. Its owner saves it, so that the next one also gets by without the nodes of the connection string.
type Known struct {
	DatabaseID string   `json:",omitempty"`
	URLs       []string `json:",omitempty"`
	Last       string   `json:",omitempty"` // the address that worked
}

// Dialer connects to one database, for one goroutine.
type Dialer struct {
	Known Known

	to        connection.RavenSettings
	client    *remote.Client
	anonymous *remote.Client // without an API key
}

// Connection is a stream to a node. The caller closes it.
type Connection struct {
	net.Conn
	Answer
	URL string
}

// New returns a dialer without connecting. Errors are those of remote.New.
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

// Close releases what attempts have left open.
func (d *Dialer) Close() {
	d.client.Close()
	d.anonymous.Close()
}

// attempt is one request to make.
type attempt struct {
	url  string
	here bool // the node is to serve although it prefers another
}

// Connect tries each address once: the one that worked last, those of the connection string, and those that the other cluster has told.
// query is what the other side's route takes besides the database. The connection ends with ctx. The error is an *UnreachableError.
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
			d.Known = Known{DatabaseID: conn.DatabaseID, URLs: conn.URLs, Last: conn.URL}
			return conn, nil
		}
		if other, ok := errors.AsType[*elsewhereError](err); ok {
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
	q, patience := url.Values{"database": {d.to.Database}}, attemptTimeout
	maps.Copy(q, query)
	if a.here {
		q.Set("here", "true")
	}
	learned := !slices.Contains(d.to.URLs, a.url)
	if learned { // behind a tunnel, the other side's own addresses may lead to a database of that name in this network
		q.Set("databaseId", d.Known.DatabaseID)
		patience = learnedTimeout
	}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	up := &upgrade{client: d.client}
	socket, _, err := websocket.Dial(limited, a.url+Path+"?"+q.Encode(), &websocket.DialOptions{HTTPClient: &http.Client{Transport: up}}) //nolint:bodyclose // it is the socket
	switch {
	case err == nil:
		return &Connection{Conn: Stream(ctx, socket), Answer: up.answer, URL: a.url}, nil
	case limited.Err() != nil:
		return nil, fmt.Errorf("no response within %v: check the firewall", patience)
	case up.err == nil:
		return nil, errors.New("the response does not open a WebSocket: let the proxy pass the headers Upgrade and Connection")
	}
	if refusal, ok := errors.AsType[*remote.RefusedError](up.err); ok && !learned {
		return nil, d.explain(limited, a.url, refusal, up.err)
	}
	return nil, up.err
}

// upgrade sends one request, and turns each response but the expected one into an error. So no redirect is followed.
type upgrade struct {
	client *remote.Client
	answer Answer
	err    error
}

func (u *upgrade) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := u.client.RoundTrip(req)
	if u.err = err; err != nil {
		return nil, err
	}
	answer, ok := parseAnswer(resp.Header.Get(AnswerHeader), req.URL.Scheme)
	switch {
	case ok && resp.StatusCode == http.StatusSwitchingProtocols:
		u.answer = answer
		return resp, nil
	case ok && resp.StatusCode == http.StatusMisdirectedRequest:
		u.err = &elsewhereError{answer}
	case resp.StatusCode == http.StatusSwitchingProtocols: // its body does not end
		u.err = &remote.RefusedError{Status: resp.StatusCode}
	default:
		u.err = remote.Refusal(resp)
	}
	_ = resp.Body.Close() // nothing more is read
	return nil, u.err
}
