package embeddings

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// A provider calls an OpenAI-compatible server or Ollama.
type provider struct {
	connection.String
	client *http.Client
}

func newProvider(c connection.String, node connection.Node) (*provider, error) {
	if node.RequireTLS && !strings.HasPrefix(unicode15.ToLower(c.EmbeddingsURL()), "https:") {
		return nil, connection.Invalidf("%s is reached without TLS, and the database is encrypted: "+
			"use https, or set AllowEtlOnNonEncryptedChannel", c.EmbeddingsURL())
	}
	transport := node.Policy.Transport(&tls.Config{RootCAs: node.RootCAs, MinVersion: tls.VersionTLS12})
	transport.MaxIdleConnsPerHost = idleConnectionsMax
	return &provider{c, &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

func (p *provider) Close() { p.client.CloseIdleConnections() }

// dimensions returns the requested length of the vectors, or 0 for the model's default.
func (p *provider) dimensions() int {
	if p.OpenAI == nil {
		return 0
	}
	return p.OpenAI.Dimensions
}

// vectorName returns a hash of everything that determines the vector of a chunk.
func (p *provider) vectorName(quantization embedding.Type, chunk string) string {
	hash := sha256.Sum256(fmt.Appendf(nil, "%q %d %s %s", p.Model(), p.dimensions(), quantization, chunk))
	return hex.EncodeToString(hash[:16])
}

// embed returns a vector for each chunk, in one request. The error is a *load.RefusedError if the
// provider rejects the content of the request, and a *load.BusyError if it limits the rate.
func (p *provider) embed(ctx context.Context, chunks []string) ([]embedding.Vector, error) {
	request, err := p.newRequest(ctx, chunks)
	if err != nil {
		return nil, err
	}
	response, err := p.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax))
	if err != nil {
		return nil, err
	}
	body, _ := jsondoc.Parse(text) // a proxy's error page is not JSON, and has no vectors
	if response.StatusCode != http.StatusOK {
		return nil, p.classifyFailure(response, failureReason(body.Root(), text))
	}
	vectors, err := p.parseVectors(body.Root(), len(chunks))
	if err != nil {
		return nil, fault.Errorf(fault.Unavailable, "invalid response from %s: %v", p.EmbeddingsURL(), err)
	}
	return vectors, nil
}

func (p *provider) newRequest(ctx context.Context, chunks []string) (*http.Request, error) {
	body := map[string]any{"model": p.Model(), "input": chunks}
	if p.Ollama != nil {
		body["truncate"] = false // by default, Ollama drops the end of a long chunk
	}
	if p.dimensions() > 0 {
		body["dimensions"] = p.dimensions()
	}
	text, _ := json.Marshal(body) // cannot fail for these types
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, p.EmbeddingsURL(), bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	setHeader := func(name, prefix, value string) {
		if value != "" {
			request.Header.Set(name, prefix+value)
		}
	}
	setHeader("Content-Type", "", "application/json")
	if s := p.OpenAI; s != nil {
		setHeader("Authorization", "Bearer ", s.APIKey)
		setHeader("OpenAI-Organization", "", s.OrganizationID)
		setHeader("OpenAI-Project", "", s.ProjectID)
	}
	return request, nil
}

// failureReason returns the message in the body of an error response, or else all of its text.
func failureReason(body jsondoc.Value, text []byte) string {
	for _, path := range []string{"error.message", "error", "message"} {
		if message, _ := body.Path(path); message.Str() != "" {
			return message.Str()
		}
	}
	return strings.ToValidUTF8(string(bytes.TrimSpace(text)), "")
}

func (p *provider) classifyFailure(response *http.Response, reason string) error {
	text := fmt.Sprintf("%s responded with status %d: %.500s", p.EmbeddingsURL(), response.StatusCode, p.RedactText(reason))
	err := fault.Errorf(fault.Unavailable, "%s", strings.TrimSuffix(text, ": "))
	switch response.StatusCode {
	case http.StatusTooManyRequests:
		delay := retry.ParseAfterHeader(response.Header.Get("Retry-After"), time.Now())
		return &load.BusyError{RetryAfter: delay, Err: err}
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return &load.RefusedError{Err: err}
	}
	return err
}

func (p *provider) parseVectors(body jsondoc.Value, count int) ([]embedding.Vector, error) {
	list, _ := body.Field("data")
	if p.Ollama != nil {
		list, _ = body.Field("embeddings")
	}
	if list.Len() != count {
		return nil, fmt.Errorf("it has %d vectors for %d texts", list.Len(), count)
	}
	vectors, options := make([]embedding.Vector, count), embedding.Options{Source: embedding.Single, Dimensions: p.dimensions()}
	for i := range count {
		value, position := list.At(i), int64(i)
		if p.OpenAI != nil { // the results may be in any order
			if index, ok := value.Field("index"); ok {
				position, _ = index.Int64()
			}
			value, _ = value.Field("embedding")
		}
		parsed, err := options.Parse(nil, value)
		if err != nil {
			return nil, err
		}
		if len(parsed) != 1 || position < 0 || position >= int64(count) || vectors[position].Data != nil {
			return nil, fmt.Errorf("result %d is not one vector with an index of its own", i)
		}
		vectors[position] = parsed[0]
		options.Dimensions = parsed[0].Dimensions
	}
	return vectors, nil
}
