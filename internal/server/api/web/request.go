package web

import (
	"io"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Request is the argument of a handler: the decoded request and the response to fill.
//
// The route multi_get carries several requests in its body. Each of these inner requests gets its
// own Request, whose field HTTP is still the http.Request of the outer request. Handlers therefore
// read the method, path, headers and body from the other fields, not from the field HTTP.
type Request struct {
	*Response
	Class    RequestClass // under which the request counts as running
	Admitted bool         // whether admission control counts the request as running

	Method        string
	Path          string
	RawQuery      string // as sent, without "?"
	Params        Params
	Header        http.Header
	Body          io.Reader // nil if there is none
	ContentLength int64     // -1 if unknown
	HTTP          *http.Request
	Caller        access.Caller
	Watched       *WatchedConn // nil if the caller cannot lose its permission
	Route         *Route       // nil until the route is found
	Audit         *audit.Entry // entry for the request's outcome; nil unless its start was audited

	Budget *memory.Budget // of the node; nil for inner requests
	// PartBytesMax, if not 0, limits the total size of the decompressed parts of a multipart body.
	PartBytesMax int64
	// BodyReader is Body with an idle timeout. It is set when a handler starts to read the body.
	BodyReader IdleTimeoutReader

	DB *database.DB // the database in the path; nil if there is none
	// DBName is the database name as it appears in the path; empty if there is none.
	DBName string
	// the RQL text, for the live view of requests (traffic watch); empty if the request is not a
	// query
	QueryText string

	// token of the leased snapshot to read (SnapshotHeader); empty for the newest state
	SnapshotToken string
	Tx            *storage.ReadTx // the transaction that inner requests share; otherwise nil
	// QueryIndex is the snapshot of the query's index, if this is an inner request that runs a
	// query and multi_get has opened that snapshot in advance. Otherwise it is nil.
	QueryIndex *executor.IndexSnapshot
}

// NotModified sets the ETag of the response. If the client already has that version, it also sets
// status 304 and returns true.
func (r *Request) NotModified(etag string) bool {
	r.ETag = etag
	if etag == "" || !matchesETag(r.Header["If-None-Match"], etag) {
		return false
	}
	r.Status = http.StatusNotModified
	return true
}

// matchesETag reports whether an If-None-Match header matches etag. The header may contain the tag
// alone, with or without quotes, or in a list, or it may be "*".
func matchesETag(header []string, etag string) bool {
	for _, value := range header {
		// Proxies that compress a response make its tag weak.
		if value == "*" || Unquote(strings.TrimPrefix(value, "W/")) == etag {
			return true
		}
		for {
			_, quoted, _ := strings.Cut(value, `"`)
			tag, rest, ok := strings.Cut(quoted, `"`)
			if !ok {
				break
			}
			if tag == etag {
				return true
			}
			value = rest
		}
	}
	return false
}

// IfMatch returns the change vector in the If-Match header, and reports whether the header was
// sent.
func (r *Request) IfMatch() (cv string, ok bool) {
	v, ok := r.Header["If-Match"]
	if !ok || len(v) == 0 {
		return "", false
	}
	return Unquote(v[0]), true
}

// FirstValue returns the first value of a header, or "" if it has none.
func FirstValue(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

// Unquote removes the double quotes around s, if it has them.
func Unquote(s string) string {
	if len(s) >= 2 && s[0] == '"' && s[len(s)-1] == '"' {
		return s[1 : len(s)-1]
	}
	return s
}

// IsAnonymous reports whether the caller has no valid credentials. Only routes that are open to
// anyone get such requests.
func (r *Request) IsAnonymous() bool { return !r.Caller.May(access.AnyUser, "") }

// Headers of retryable writes; see ADR 0060. WriteIDHeader carries the ID that makes a write safe
// to retry, and TriedNodesHeader the tags of the nodes that may have received that write already.
// The response carries the write's position, a single change vector entry, in PositionHeader. To
// read its own writes, a client sends such positions in AfterPositionHeader, and the node waits
// until its replica has received the writes up to these positions.
const (
	WriteIDHeader       = "Rookery-Write-Id"
	TriedNodesHeader    = "Rookery-Tried-Nodes"
	PositionHeader      = "Rookery-Position"
	AfterPositionHeader = "Rookery-After"
)

// SnapshotHeader is the request header that carries the token of a leased snapshot: a snapshot that
// the database keeps open for a client, so that several requests can read the same state.
const SnapshotHeader = "Rookery-Snapshot"

// ConsistencyHeader lets a strict database serve a read from its local replica, without a majority.
// Its only value is "stale".
const ConsistencyHeader = "Rookery-Consistency"

// View calls fn with the snapshot that the request reads: a leased snapshot, the snapshot that a
// multi_get shares, or the newest. Handlers read documents only through View, so that all of them
// support snapshots.
func (r *Request) View(fn func(tx *storage.ReadTx) error) error {
	switch {
	case r.Tx != nil:
		return fn(r.Tx)
	}
	return r.DB.ViewWithHold(r.Hold(), r.SnapshotToken, fn)
}
