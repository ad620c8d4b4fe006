package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Remote is a running server, or one of its databases, reached through the HTTP API. Name is the
// name of the database, and is empty for a server.
type Remote struct {
	BaseURL string // such as http://127.0.0.1:8080/databases/shop
	Name    string
}

// Send sends a request for path, which is relative to r.BaseURL, and returns the response. Like
// [Do], it turns an error response into a [*RemoteError]. The caller must close the response body.
func (r Remote) Send(
	ctx context.Context, method, path string, params url.Values, body io.Reader, contentType string,
) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, r.BaseURL+path+"?"+params.Encode(), body)
	if err != nil {
		return nil, err
	}
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	return Do(req)
}

// ReserveOperationID returns the ID for an operation that the caller is about to start.
func (r Remote) ReserveOperationID(ctx context.Context) (id string, err error) {
	var next struct{ ID json.Number }
	err = r.Get(ctx, "/operations/next-operation-id", nil, &next)
	return next.ID.String(), err
}

// OperationError fetches the state of a failed operation and returns the error in it. It returns
// fallback if the state cannot be fetched or has no error message.
func (r Remote) OperationError(ctx context.Context, id string, fallback error) error {
	var state struct {
		Status string
		Result struct{ Message string }
	}
	if r.Get(ctx, "/operations/state", url.Values{"id": {id}}, &state) != nil || state.Result.Message == "" {
		return fallback
	}
	return &RemoteError{Message: state.Result.Message}
}

// Get sends a GET request and decodes the response into result, which may be nil.
func (r Remote) Get(ctx context.Context, path string, params url.Values, result any) error {
	return r.SendJSON(ctx, http.MethodGet, path, params, nil, result)
}

// SendJSON sends body as JSON and decodes the response into result. Both may be nil.
func (r Remote) SendJSON(ctx context.Context, method, path string, params url.Values, body, result any) error {
	var content io.Reader
	contentType := ""
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		content, contentType = bytes.NewReader(text), "application/json"
	}
	return r.Upload(ctx, method, path, params, Content{Reader: content, Type: contentType}, result)
}

// Content is a request body with its media type.
type Content struct {
	Reader io.Reader
	Type   string
}

// Upload sends content unchanged and decodes the response into result, which may be nil.
func (r Remote) Upload(ctx context.Context, method, path string, params url.Values, content Content, result any) error {
	resp, err := r.Send(ctx, method, path, params, content.Reader, content.Type)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if result == nil {
		return nil
	}
	if err := json.NewDecoder(resp.Body).Decode(result); err != nil {
		return fmt.Errorf("the response of %s is truncated, or does not come from a Rookery server: %w", resp.Request.URL.Host, err)
	}
	return nil
}

// GetJSON sends a GET request to address, a complete URL, and decodes the JSON response into
// result.
func GetJSON(ctx context.Context, address string, result any) error {
	text, err := Call(ctx, http.MethodGet, address, "")
	if err != nil {
		return err
	}
	return json.Unmarshal(text, result)
}

// Call sends a request to address, a complete URL, and returns the body of a successful response.
func Call(ctx context.Context, method, address, body string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader([]byte(body)))
	if err != nil {
		return nil, err
	}
	resp, err := Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	return io.ReadAll(resp.Body)
}

// CallJSON is like [Call], but decodes the JSON response.
func CallJSON(ctx context.Context, method, address, body string, result any) error {
	text, err := Call(ctx, method, address, body)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, result)
}

// Server returns the server that hosts r, for routes outside of databases.
func (r Remote) Server() Remote {
	if r.Name == "" {
		return r
	}
	return Remote{BaseURL: r.BaseURL[:strings.LastIndex(r.BaseURL, "/databases/")]}
}

// ScopedPath returns the path of a route that exists for both a database and the server. The
// server's route has the prefix /admin.
func (r Remote) ScopedPath(path string) string {
	if r.Name == "" {
		return "/admin" + path
	}
	return path
}
