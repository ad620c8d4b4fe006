package nodes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Object is a JSON object.
type Object = map[string]any

// ErrDown is returned for a request that was not sent because its node is down.
var ErrDown = errors.New("the node is down")

// StatusError is a response with a status of 400 or more.
type StatusError struct {
	Status int
	Body   string
}

func (e *StatusError) Error() string { return fmt.Sprintf("status %d: %s", e.Status, e.Body) }

// Status returns the status of a *StatusError, and 0 for other errors.
func Status(err error) int {
	if e, ok := errors.AsType[*StatusError](err); ok {
		return e.Status
	}
	return 0
}

// Do sends a request such as "GET /cluster/topology" to one node. A path without a leading slash is
// relative to the database. The argument "in" is encoded as the request body, and the response is
// decoded into "out"; both may be nil.
//
// The request bypasses the node's proxy, so no Cut or Break affects it. Do returns ErrDown if the
// node is down, and a *StatusError for a status of 400 or more.
func (c *Cluster) Do(ctx context.Context, node int, request string, in, out any) (err error) {
	address := c.nodes[node].running.Load().http
	if address == "" {
		return ErrDown
	}
	method, path, _ := strings.Cut(request, " ")
	if !strings.HasPrefix(path, "/") {
		path = "/databases/" + Database + "/" + path
	}
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+address+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return err
	case resp.StatusCode >= http.StatusBadRequest:
		return &StatusError{Status: resp.StatusCode, Body: string(text)}
	case out == nil:
		return nil
	}
	return json.Unmarshal(text, out)
}

// Document is the document type of the tests, which holds a number or a list of numbers. A missing
// document is the zero value.
type Document struct {
	Value    int
	Values   []int
	Metadata struct {
		ChangeVector string `json:"@change-vector"`
	} `json:"@metadata"`
}

// Load reads documents with one request, as an ordinary session does.
func (c *Cluster) Load(ctx context.Context, node int, ids ...string) ([]Document, error) {
	return c.load(ctx, node, url.Values{"id": ids})
}

// LoadClusterWide reads documents with one request, as a cluster-wide session does.
func (c *Cluster) LoadClusterWide(ctx context.Context, node int, ids ...string) ([]Document, error) {
	return c.load(ctx, node, url.Values{"id": ids, "txMode": {"ClusterWide"}})
}

func (c *Cluster) load(ctx context.Context, node int, query url.Values) ([]Document, error) {
	var response struct{ Results []Document }
	err := c.Do(ctx, node, "GET docs?"+query.Encode(), nil, &response)
	if Status(err) == http.StatusNotFound && len(query["id"]) == 1 {
		return make([]Document, 1), nil
	}
	return response.Results, err
}

// Put returns a batch command that stores a document.
func Put(id string, body Object) Object { return Object{"Type": "PUT", "Id": id, "Document": body} }

// Batch returns the body of a request to bulk_docs.
func Batch(commands ...Object) Object { return Object{"Commands": commands} }

// Replace returns a command for a cluster-wide transaction that replaces d, whose ID is id, with
// body, or deletes it if body is nil. The transaction fails if the document has changed since d was
// loaded.
func (d Document) Replace(id string, body Object) Object {
	command := Put(id, body)
	if body == nil {
		command = Object{"Type": "DELETE", "Id": id}
	}
	if d.Metadata.ChangeVector != "" {
		command["OriginalChangeVector"] = d.Metadata.ChangeVector
	}
	return command
}

// Transact sends a cluster-wide transaction, and returns its index in the Raft log. A retry with
// the same requestID is not applied again.
func (c *Cluster) Transact(ctx context.Context, node int, requestID string, commands ...Object) (int64, error) {
	var result struct{ TransactionIndex int64 }
	err := c.Do(ctx, node, "POST bulk_docs?raft-request-id="+url.QueryEscape(requestID),
		Object{"TransactionMode": "ClusterWide", "Commands": commands}, &result)
	return result.TransactionIndex, err
}
