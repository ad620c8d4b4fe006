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
	// KnownTopology holds the topology that the other cluster last reported. The caller may restore
	// a saved value before Connect, which updates it.
	KnownTopology Topology

	settings  connection.RavenSettings
	client    *remote.Client
	anonymous *remote.Client // like client, but without the API key; used to ask a server for its version
}

// Connection is a byte stream to a node, with the node's handshake response and the address at
// which it was reached. The caller must close it.
type Connection struct {
	net.Conn
	Response
	URL string
}

// New returns a Dialer without connecting. It returns the errors of remote.New.
func New(settings connection.RavenSettings, node connection.Node) (d *Dialer, err error) {
	d = &Dialer{settings: settings}
	d.settings.URLs = nil
	for _, address := range settings.URLs {
		d.settings.URLs = append(d.settings.URLs, strings.TrimRight(address, "/"))
	}
	if d.client, err = remote.New(settings, node); err != nil {
		return nil, err
	}
	settings.APIKey = ""
	d.anonymous, err = remote.New(settings, node)
	return d, err
}

// Close closes the idle connections left by earlier attempts.
func (d *Dialer) Close() {
	d.client.Close()
	d.anonymous.Close()
}

// attempt is one connection attempt.
type attempt struct {
	url string
	// ask the node, with the parameter "here", to serve the connection even though it prefers
	// another node
	force bool
}

// Connect tries addresses until a node accepts the connection, in this order: the last one that
// worked, those in the connection string, and those learned from the other cluster. If a node
// refers the caller to other nodes, Connect tries those next (see misdirectedError.nextAttempts).
// If that node is willing to serve as a fallback (Response.Otherwise), it is tried again later, so
// its referral is not recorded as a failure. No attempt is repeated, and their number is limited,
// so that referrals cannot continue forever.
//
// query holds the route's parameters other than the database. The connection is closed when ctx is
// canceled. If all attempts fail, the error is an *UnreachableError.
func (d *Dialer) Connect(ctx context.Context, query url.Values) (*Connection, error) {
	var queue []attempt
	for _, address := range slices.Concat([]string{d.KnownTopology.Last}, d.settings.URLs, d.KnownTopology.URLs) {
		if slices.Contains(d.settings.URLs, address) || slices.Contains(d.KnownTopology.URLs, address) {
			queue = append(queue, attempt{url: address})
		}
	}
	unreachable, tried := &UnreachableError{Database: d.settings.Database}, map[attempt]bool{}
	for len(queue) > 0 && len(tried) < len(d.settings.URLs)+2*LearnedAddressesMax && ctx.Err() == nil {
		next := queue[0]
		if queue = queue[1:]; tried[next] {
			continue
		}
		tried[next] = true
		conn, err := d.tryAddress(ctx, next, query)
		if err == nil {
			d.KnownTopology = Topology{DatabaseID: conn.DatabaseID, URLs: conn.URLs, Last: conn.URL}
			return conn, nil
		}
		if misdirected, ok := errors.AsType[*misdirectedError](err); ok {
			d.KnownTopology.DatabaseID, d.KnownTopology.URLs = misdirected.DatabaseID, misdirected.URLs
			if queue = append(misdirected.nextAttempts(next.url), queue...); misdirected.Otherwise {
				continue
			}
		}
		unreachable.add(next.url, slices.Contains(d.settings.URLs, next.url), err)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, unreachable
}

// tryAddress makes one attempt to open the WebSocket. If the node refers the caller to other nodes,
// the error is a *misdirectedError.
func (d *Dialer) tryAddress(ctx context.Context, a attempt, query url.Values) (*Connection, error) {
	params, timeout := url.Values{"database": {d.settings.Database}}, attemptTimeout
	maps.Copy(params, query)
	if a.force {
		params.Set("here", "true")
	}
	isLearned := !slices.Contains(d.settings.URLs, a.url)
	// Make the node verify the database ID. If the other cluster is reached through a tunnel, it
	// reports addresses in its own network. In this network, they may lead to an unrelated database
	// with the same name.
	if isLearned {
		params.Set("databaseId", d.KnownTopology.DatabaseID)
		timeout = learnedAddressTimeout
	}
	attemptCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	upgrader := &upgradeTransport{client: d.client}
	socket, _, err := websocket.Dial(attemptCtx, a.url+Path+"?"+params.Encode(), &websocket.DialOptions{HTTPClient: &http.Client{Transport: upgrader}}) //nolint:bodyclose // the WebSocket owns the body
	switch {
	case err == nil:
		return &Connection{Conn: Stream(ctx, socket), Response: upgrader.response, URL: a.url}, nil
	case attemptCtx.Err() != nil:
		return nil, fmt.Errorf("no response within %v: check the firewall", timeout)
	case upgrader.err == nil:
		return nil, errors.New("the response does not open a WebSocket: let the proxy pass the headers Upgrade and Connection")
	}
	if refusal, ok := errors.AsType[*remote.RefusedError](upgrader.err); ok && !isLearned {
		return nil, d.explainRefusal(attemptCtx, a.url, refusal, upgrader.err)
	}
	return nil, upgrader.err
}

// upgradeTransport is the http.RoundTripper for one WebSocket upgrade request. It records the
// outcome for tryAddress, and turns every unexpected response into an error, so redirects are not
// followed.
type upgradeTransport struct {
	client *remote.Client
	// response is the node's handshake response, if it accepted the upgrade.
	response Response
	// err is the error that RoundTrip returned, before websocket.Dial wrapped it.
	err error
}

func (u *upgradeTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := u.client.RoundTrip(req)
	if u.err = err; err != nil {
		return nil, err
	}
	handshake, ok := parseResponse(resp.Header.Get(ResponseHeader), req.URL.Scheme)
	switch {
	case ok && resp.StatusCode == http.StatusSwitchingProtocols:
		u.response = handshake
		return resp, nil
	case ok && resp.StatusCode == http.StatusMisdirectedRequest:
		u.err = &misdirectedError{handshake}
	case resp.StatusCode == http.StatusSwitchingProtocols:
		// An upgrade without a valid ResponseHeader. Do not read the body, which never ends.
		u.err = &remote.RefusedError{Status: resp.StatusCode}
	default:
		u.err = remote.ReadRefusal(resp)
	}
	_ = resp.Body.Close() // the body is no longer needed
	return nil, u.err
}
