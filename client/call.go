package client

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"net/url"
)

// effect describes what happens if a request is sent twice, and so determines when it may be
// retried.
type effect int

const (
	readOnly   effect = iota // no effect; may always be retried on any node
	idempotent               // takes effect once, or is harmless to repeat
	// A nonIdempotent request may take effect twice. It is retried only if it cannot have arrived,
	// or if it has a write ID.
	nonIdempotent
)

// A call describes a request independently of the node that receives it.
type call struct {
	method string
	path   string // relative to the database, such as /docs, or to the server if serverWide
	query  url.Values
	body   []byte  // JSON, or nil
	upload *upload // streamed body, used instead of body
	effect effect

	serverWide  bool        // the request is not specific to the store's database
	cacheable   bool        // the response may be cached and revalidated with If-None-Match
	stream      bool        // return the response body unread
	ifNoneMatch string      // change vector from the caller; must not be combined with cacheable
	snapshot    string      // token of the snapshot to read; empty for the latest state
	route       route       // selects the node to try first
	minPosition string      // writes that the node must have; see Session.Position
	write       *writeID    // makes a nonIdempotent call retryable; may be nil
	probe       bool        // a liveness probe (silence.go); sent without a token or Known-Raft-Index
	noRedirect  bool        // do not follow redirects, even if Config.HTTPClient does
	node        string      // URL of the only node that can serve the call; empty for any node
	header      http.Header // additional request headers
	rql         string      // the text of a query, for Config.Trace
}

// canFailOver reports whether c may be sent to another node even though the first node may have
// received it.
func (c *call) canFailOver() bool {
	return c.node == "" && (c.effect != nonIdempotent || c.write != nil) && (c.upload == nil || c.upload.rewindable)
}

// A response is a node's successful response to a call. For reads, 404 and 304 count as successful.
type response struct {
	status int
	header http.Header
	body   []byte        // read-only, because the cache may share it
	stream io.ReadCloser // set instead of body if call.stream is true
	url    string
	node   string // URL of the node that responded
}

func (r *response) found() bool { return r.status != http.StatusNotFound }

// url returns the URL of c on node n.
func (c *call) url(n node) string {
	address := n.url
	if !c.serverWide {
		address += "/databases/" + url.PathEscape(n.database)
	}
	address += c.path
	if len(c.query) > 0 {
		address += "?" + c.query.Encode()
	}
	return address
}

// cacheKey returns the cache key for the response to c from address. The key includes the node's
// address because the ETag of a response that lists many documents is specific to a node.
func (c *call) cacheKey(address string) string {
	if c.body == nil {
		return address
	}
	sum := sha256.Sum256(c.body)
	return address + " " + hex.EncodeToString(sum[:])
}
