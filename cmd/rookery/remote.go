package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

// remoteDatabase is a database of a running node, asked over HTTP like by any client.
type remoteDatabase struct {
	base string // http://127.0.0.1:8080/databases/shop
	name string
}

// send sends a request, and returns an answer that is good; its body is to be closed.
func (d remoteDatabase) send(ctx context.Context, method, path string, params url.Values, body io.Reader, contentType string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, d.base+path+"?"+params.Encode(), body)
	if err != nil {
		return nil, err
	}
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	return sendChecked(req)
}

// reserve asks for the id of an operation that is to begin.
func (d remoteDatabase) reserve(ctx context.Context) (id string, err error) {
	var next struct{ ID json.Number }
	err = d.get(ctx, "/operations/next-operation-id", nil, &next)
	return next.ID.String(), err
}

// failure returns why an operation has failed; otherwise when the node does not say so.
func (d remoteDatabase) failure(ctx context.Context, id string, otherwise error) error {
	var state struct {
		Status string
		Result struct{ Message string }
	}
	if d.get(ctx, "/operations/state", url.Values{"id": {id}}, &state) != nil || state.Result.Message == "" {
		return otherwise
	}
	return &remoteError{Message: state.Result.Message}
}

func (d remoteDatabase) get(ctx context.Context, path string, params url.Values, into any) error {
	return d.exchange(ctx, http.MethodGet, path, params, nil, into)
}

// exchange sends body as JSON, and decodes the response. Both may be nil.
func (d remoteDatabase) exchange(ctx context.Context, method, path string, params url.Values, body, into any) error {
	var content io.Reader
	contentType := ""
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		content, contentType = bytes.NewReader(text), "application/json"
	}
	return d.upload(ctx, method, path, params, content, contentType, into)
}

// upload sends content as it is, and decodes the response. into may be nil.
func (d remoteDatabase) upload(ctx context.Context, method, path string, params url.Values, content io.Reader, contentType string, into any) error {
	resp, err := d.send(ctx, method, path, params, content, contentType)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if into == nil {
		return nil
	}
	if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
		return fmt.Errorf("the response of %s is not that of a Rookery server, or ended early: %w", resp.Request.URL.Host, err)
	}
	return nil
}

// timeSpan writes a duration as the protocol does.
func timeSpan(d time.Duration) string {
	return fmt.Sprintf("%d.%02d:%02d:%02d.%07d", d/(24*time.Hour), d/time.Hour%24, d/time.Minute%60, d/time.Second%60, d%time.Second/100)
}

// transferFlags are what export and import have in common: the options of the protocol.
type transferFlags struct {
	types       string
	collections []string
	transform   string
	format      string
}

// options returns them as the node reads them.
func (f *transferFlags) options() ([]byte, error) {
	o := map[string]any{}
	if f.types != "" {
		o["OperateOnTypes"] = f.types
	}
	if len(f.collections) > 0 {
		o["Collections"] = f.collections
	}
	if name, isFile := strings.CutPrefix(f.transform, "@"); isFile {
		script, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read the script: %w", err)
		}
		o["TransformScript"] = string(script)
	} else if f.transform != "" {
		o["TransformScript"] = f.transform
	}
	return json.Marshal(o)
}
