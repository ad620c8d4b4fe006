package api

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/docapi"
	"github.com/rookerydb/rookery/internal/server/api/queryapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// postMultiGet runs several read requests on one snapshot of the documents. The multi_get is the
// outer request, and each element of Requests in its body describes an inner request. Each inner
// request gets the response that it would get on its own, and one that fails does not affect the
// others.
//
// A query needs a snapshot of the documents that is newer than its snapshot of the index, so the
// queried indexes are opened first. If any inner request loads documents for a cluster-wide
// transaction, the snapshot of the documents is taken as for such a load, which makes all the reads
// linearizable (see docapi.ViewWithGuards).
func (h *Handler) postMultiGet(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	requests, err := web.ArrayField(body, "Requests", "requests")
	if err != nil {
		return err
	}
	if requests.Len() > multiGetCountMax {
		return &web.InvalidError{
			What: "the length of Requests", Value: strconv.Itoa(requests.Len()), Want: "at most " + strconv.Itoa(multiGetCountMax),
		}
	}
	if err := h.checkInnerEncodings(r, requests); err != nil {
		return err
	}
	var indexes executor.IndexSnapshotSet
	defer indexes.Close()
	indexSnapshots := make([]*executor.IndexSnapshot, requests.Len())
	for i := range indexSnapshots {
		indexSnapshots[i] = h.openIndex(r, &indexes, requests.At(i))
	}
	ids := clusterWideIDs(r, requests)
	return docapi.ViewWithGuards(h.env, r, ids, len(ids) > 0, func(tx *storage.ReadTx, _ *docapi.LoadGuards) error {
		r.Tx = tx
		r.Str(`{"Results":[`)
		for i := range requests.Len() {
			if i > 0 {
				r.Str(`,`)
			}
			if err := h.appendInnerResponse(r, requests.At(i), indexSnapshots[i]); err != nil {
				return err
			}
			// The inner response has been copied, so unpin the pages that its request has read. The
			// limit on the pages that a transaction may keep in memory
			// (storage.Options.TxPageBytesMax) then applies to each inner request separately.
			tx.ReleasePages()
		}
		r.Str(`]}`)
		return nil
	})
}

// openIndex opens the index that an inner request queries. entry is the element of Requests that
// describes the request. openIndex returns nil if the request is not a query on the same database,
// only asks for an explanation of its query, or needs no index. It also returns nil if the outer
// request names a snapshot that the client opened earlier. Errors are ignored here; they are
// reported when the inner request runs.
func (h *Handler) openIndex(outer *web.Request, indexes *executor.IndexSnapshotSet, entry jsondoc.Value) (indexSnapshot *executor.IndexSnapshot) {
	inner, err := newInnerRequest(outer, entry, &web.Response{})
	defer inner.CloseMemory()
	rt, dbName, _ := h.router.Find(inner.Method, inner.Path)
	if err != nil || outer.SnapshotToken != "" || rt == nil || rt.Permission != access.ReadDatabase ||
		!strings.HasSuffix(rt.Path, "/queries") ||
		!strings.EqualFold(dbName, outer.DBName) || inner.Params.Get("debug") == "explain" {
		return nil
	}
	_ = web.CallWithRecover(inner, func(r *web.Request) error {
		read := queryapi.ReadQueryFromBody
		if r.Method == http.MethodGet {
			read = queryapi.ReadQueryFromURL
		}
		in, err := read(r)
		if err != nil {
			return err
		}
		in.SkipStats = true // the inner request plans the query again
		q, err := queryapi.PlanQuery(h.env, r, in)
		if err == nil {
			indexSnapshot = indexes.Open(r.HTTP.Context(), q)
		}
		return err
	})
	return indexSnapshot
}

// appendInnerResponse runs the inner request that entry describes, and appends its response to the
// outer response. indexSnapshot is the result of openIndex for that request, and may be nil.
func (h *Handler) appendInnerResponse(outer *web.Request, entry jsondoc.Value, indexSnapshot *executor.IndexSnapshot) error {
	buf := web.GetBuffer()
	resp := web.Response{Buf: *buf}
	defer func() { web.PutBuffer(buf, resp.Buf) }()
	inner, err := newInnerRequest(outer, entry, &resp)
	inner.QueryIndex = indexSnapshot
	inner.SpoolResponse()
	defer inner.CloseMemory()
	if err == nil {
		err = web.CallWithRecover(inner, h.serveInner)
	}
	if err != nil {
		h.writeError(inner, err)
	}
	outer.Str(`{"Result":`)
	// Clients recognize a missing index by a null result.
	if resp.Status == http.StatusNotModified || resp.IsEmpty() || web.IsError[*index.MissingError](err) {
		outer.Str(`null`)
	} else if err := outer.AppendInner(&resp); err != nil {
		return err
	}
	outer.Str(`,"StatusCode":`)
	if resp.Status == 0 {
		resp.Status = http.StatusOK
	}
	outer.Int(int64(resp.Status))
	outer.Str(`,"Headers":{`)
	if resp.ETag != "" {
		outer.Str(`"ETag":`)
		outer.Quote(`"` + resp.ETag + `"`)
	}
	outer.Str(`}}`)
	return outer.FlushIfFull()
}

// serveInner dispatches an inner request of a multi_get. It allows only reads of the same database,
// because inner requests are covered by the authorization of the outer request.
func (h *Handler) serveInner(r *web.Request) error {
	rt, dbName, allowed := h.router.Find(r.Method, r.Path)
	switch {
	case rt == nil:
		return noRouteError(r.Method, r.Path, allowed)
	case rt.Permission != access.ReadDatabase || !strings.EqualFold(dbName, r.DBName) || strings.HasSuffix(rt.Path, "/multi_get"):
		return &web.UnsupportedError{What: r.Method + " " + r.Path + " inside multi_get", Hint: "it accepts only reads of the same database"}
	case web.FirstValue(r.Header[web.SnapshotHeader]) != "":
		return &web.InvalidError{
			What: "header " + web.SnapshotHeader + " inside multi_get", Want: "it on the multi_get request itself, where it applies to all reads",
		}
	case r.SnapshotToken != "" && !supportsSnapshot(rt):
		return &web.SnapshotRouteError{Method: r.Method, Path: r.Path}
	}
	r.Route = rt
	if err := h.checkInnerLimits(r); err != nil {
		return err
	}
	return rt.Handler(r)
}

// newInnerRequest builds the request that entry, an element of Requests, describes. It returns a
// request even on error, so that the caller can write an error response to it.
func newInnerRequest(outer *web.Request, entry jsondoc.Value, resp *web.Response) (*web.Request, error) {
	r := &web.Request{
		Response: resp, Method: http.MethodGet, HTTP: outer.HTTP, DB: outer.DB, DBName: outer.DBName, Header: http.Header{},
		Caller: outer.Caller, SnapshotToken: outer.SnapshotToken, Tx: outer.Tx,
	}
	if entry.Kind() != jsondoc.Object {
		return r, &web.InvalidError{What: "an entry of Requests", JSON: web.Truncate(string(entry.Raw())), Want: "a JSON object"}
	}
	method, err1 := web.StringField(entry, "Method")
	url, err2 := web.StringField(entry, "Url")
	query, err3 := web.StringField(entry, "Query")
	if err := cmp.Or(err1, err2, err3); err != nil {
		return r, err
	}
	if url == "" {
		return r, &web.InvalidError{What: "property Url", Want: "a path, such as /databases/" + outer.DBName + "/docs"}
	}
	if method != "" {
		r.Method = unicode15.ToUpper(method)
	}
	url, urlQuery, _ := strings.Cut(url, "?")
	r.Path, r.RawQuery = decodePath(url), cmp.Or(strings.TrimPrefix(query, "?"), urlQuery)
	if !strings.HasPrefix(unicode15.ToLower(r.Path), "/databases/") { // The path may be relative to the database.
		r.Path = "/databases/" + outer.DBName + r.Path
	}
	r.Params = web.ParseParams(r.RawQuery)
	if headers, ok := entry.Field("Headers"); ok && headers.Kind() == jsondoc.Object {
		for name, value := range headers.Fields() {
			if value.Kind() == jsondoc.String {
				r.Header.Set(name, value.Str())
			}
		}
	}
	if content, ok := entry.Field("Content"); ok && content.Kind() != jsondoc.Null {
		text := content.Raw()
		if content.Kind() == jsondoc.String {
			text = content.Bytes(nil)
		}
		r.Body, r.ContentLength = bytes.NewReader(text), int64(len(text))
	}
	return r, nil
}

// decodePath decodes the percent escapes in s. It returns s unchanged if an escape is invalid.
func decodePath(s string) string {
	if decoded, err := url.PathUnescape(s); err == nil {
		return decoded
	}
	return s
}

// clusterWideIDs returns the document IDs that the inner requests load for a cluster-wide session
// (see docapi.IsClusterWide). Invalid requests are skipped; their errors are reported when they
// run.
func clusterWideIDs(outer *web.Request, requests jsondoc.Value) (ids []string) {
	for v := range requests.Items() {
		inner, err := newInnerRequest(outer, v, &web.Response{})
		if err != nil || !docapi.IsClusterWide(inner) {
			continue
		}
		ids = append(ids, inner.Params.All("id")...)
		if inner.Method == http.MethodPost {
			_ = web.CallWithRecover(inner, func(r *web.Request) error {
				defer r.CloseMemory()
				posted, err := docapi.PostedIDs(r)
				ids = append(ids, posted...)
				return err
			})
		}
	}
	return ids
}
