package metamorphic

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/test/virtual"
)

// requestTimeout ends requests that wait for nodes that are away.
const requestTimeout = 20 * time.Second

// client sends requests for one database to one node.
type client struct {
	cluster        *testCluster
	node           *virtual.Node // nil if the node is stopped
	host, database string
}

// response is the result of a request. It is zero for a step that had nothing to send.
type response struct {
	status int
	body   string
}

func (r response) ok() bool { return r.status/100 == 2 }

// decode stores the body of a successful response in v.
func (r response) decode(v any) {
	if !r.ok() {
		return
	}
	if err := json.Unmarshal([]byte(r.body), v); err != nil {
		panic(fmt.Sprintf("BUG: unexpected response %q: %v", r.body, err))
	}
}

// outcome returns the part of the response that must not depend on the configuration: the status,
// the type of an error, and the status of a patch or an operation.
func (r response) outcome() string {
	var body struct{ Type, Status string }
	_ = json.Unmarshal([]byte(r.body), &body) // Many responses have no body.
	return strings.TrimSpace(fmt.Sprint(r.status, " ", body.Type, body.Status))
}

// send sends a request such as "GET docs?id=doc1", and waits for the operation that it starts. A
// path without a leading slash is relative to the database.
func (c client) send(request, body string) response {
	if c.node == nil {
		return response{status: http.StatusServiceUnavailable}
	}
	method, path, _ := strings.Cut(request, " ")
	if !strings.HasPrefix(path, "/") {
		path = "/databases/" + c.database + "/" + path
	}
	ctx, cancel := context.WithTimeout(c.cluster.t.Context(), requestTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.host+path, strings.NewReader(body))
	if err != nil {
		panic("BUG: " + err.Error())
	}
	status, text := virtual.Send(c.node.Handler, r, 10*time.Millisecond)
	return response{status, text}
}

func (c client) get(path string) response { return c.send("GET "+path, "") }

// must is like send, but fails the test unless the request succeeds.
func (c client) must(request, body string) {
	if r := c.send(request, body); !r.ok() {
		c.cluster.t.Fatalf("%s on %s: %d %s\n%s", request, c.host, r.status, r.body, c.cluster.script)
	}
}

// document is a document or a revision. It is nil if there is none.
type document map[string]any

func (d document) metadata() map[string]any {
	m, _ := d["@metadata"].(map[string]any)
	return m
}

// text returns a string of the metadata, or "" if it is missing.
func (d document) text(name string) string {
	s, _ := d.metadata()[name].(string)
	return s
}

func (r response) documents() []document {
	var body struct{ Results []document }
	r.decode(&body)
	return body.Results
}

func (r response) document() document {
	if list := r.documents(); len(list) > 0 {
		return list[0]
	}
	return nil
}

// encode returns v as JSON, with the keys of maps in sorted order.
func encode(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return string(text)
}
