package rookery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

var errNotDatabaseServer = errors.New("the response does not come from a database server")

// discover fetches the nodes of the database from the first address that responds. It tries the
// URLs of the connection string, and then the nodes that it already knows.
func (d *destination) discover(ctx context.Context) error {
	var failures []error
	var tried []string
	for _, address := range slices.Concat(d.options.Connection.URLs, d.nodes) {
		if address = strings.TrimRight(address, "/"); slices.Contains(tried, address) {
			continue
		}
		nodes, err := d.fetchTopology(ctx, address)
		if err == nil {
			d.nodes = nodes
			return nil
		}
		if tried, failures = append(tried, address), append(failures, fmt.Errorf("%s: %w", address, err)); ctx.Err() != nil {
			break
		}
	}
	return errors.Join(failures...)
}

// fetchTopology returns the URLs of the database's nodes: first the members of its group, then the
// others. Every owner of a task uses the first node that responds, so that all owners read and
// write the same copy of the position. If address uses HTTPS, nodes that do not are omitted.
func (d *destination) fetchTopology(ctx context.Context, address string) (nodes []string, err error) {
	var response struct {
		Nodes []struct{ URL, ServerRole string }
	}
	if err := d.requestJSON(ctx, http.MethodGet, address+"/topology?name="+url.QueryEscape(d.options.Connection.Database), nil,
		&response); err != nil {
		return nil, err
	}
	if len(response.Nodes) == 0 {
		return nil, errNotDatabaseServer
	}
	for _, wantMembers := range []bool{true, false} {
		for _, n := range response.Nodes {
			u, err := url.Parse(n.URL)
			isUsable := err == nil && u.Host != "" &&
				(u.Scheme == "https" || u.Scheme == "http" && !strings.HasPrefix(unicode15.ToLower(address), "https:"))
			if isUsable && (n.ServerRole == "Member") == wantMembers && len(nodes) < nodesMax {
				nodes = append(nodes, u.Scheme+"://"+u.Host+strings.TrimRight(u.EscapedPath(), "/"))
			}
		}
	}
	// Behind a tunnel or a proxy, the server may not know the address at which it is reached.
	if len(response.Nodes) == 1 || len(nodes) == 0 {
		return d.chooseSingleNode(ctx, address, nodes), nil
	}
	return nodes, nil
}

// chooseSingleNode returns the one URL to use if the topology has only one node, or no usable one.
// contactedURL is the URL that returned the topology, and usableURLs holds the topology's usable
// URL, if any. It prefers contactedURL, provided that the database is hosted there or there is no
// alternative.
func (d *destination) chooseSingleNode(ctx context.Context, contactedURL string, usableURLs []string) []string {
	if len(usableURLs) == 0 || usableURLs[0] == contactedURL {
		return []string{contactedURL}
	}
	if _, err := d.fetchStats(ctx, contactedURL); err == nil {
		return []string{contactedURL}
	}
	return usableURLs
}

func (d *destination) databaseURL(node, path string) string {
	return node + "/databases/" + url.PathEscape(d.options.Connection.Database) + path
}

// databaseStats is the part of a replica's statistics that the destination needs.
type databaseStats struct {
	DatabaseID                                                           string `json:"DatabaseId"`
	CountOfAttachments, CountOfCounterEntries, CountOfTimeSeriesSegments int64
}

func (d *destination) fetchStats(ctx context.Context, node string) (s databaseStats, err error) {
	return s, d.requestJSON(ctx, http.MethodGet, d.databaseURL(node, "/stats"), nil, &s)
}

// requestJSON makes a small request, and decodes the response into result, which may be nil.
func (d *destination) requestJSON(ctx context.Context, method, address string, body []byte, result any) error {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	text, err := d.fetch(ctx, method, address, body)
	if err == nil && result != nil && json.Unmarshal(text, result) != nil {
		return errNotDatabaseServer
	}
	return err
}

// fetch makes a request, and returns the body of the response. Unlike requestJSON, it sets no
// timeout of its own.
func (d *destination) fetch(ctx context.Context, method, address string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := d.send(req, "application/json")
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close() //nolint:errcheck // opened for reading only
	text, err := io.ReadAll(io.LimitReader(resp.Body, responseBytesMax+1))
	if len(text) > responseBytesMax {
		return nil, fmt.Errorf("a response of the destination is longer than %d MiB", responseBytesMax>>20)
	}
	return text, err
}

// send returns the response if it has a 2xx status. Otherwise it returns a *remote.RefusedError,
// wrapped in a *load.BusyError if the server is overloaded.
func (d *destination) send(req *http.Request, contentType string) (*http.Response, error) {
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("Accept-Encoding", "identity")
	resp, err := d.client.RoundTrip(req)
	if err != nil || resp.StatusCode/100 == 2 {
		return resp, err
	}
	return nil, wrapIfBusy(remote.ReadRefusal(resp), resp.Header.Get("Retry-After"))
}
