package api

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// postMultiGet answers several reads in one request, on one snapshot. Each element is answered as if it had come alone; one that fails
// does not stop the others.
func (h *handler) postMultiGet(r *request) error {
	body, err := r.readObject()
	if err != nil {
		return err
	}
	list, err := arrayMember(body, "Requests", "requests")
	if err != nil {
		return err
	}
	if list.Len() > multiGetCountMax {
		return &invalidError{what: "the length of Requests", value: itoa(list.Len()), want: "at most " + itoa(multiGetCountMax)}
	}
	var indexes executor.Bundle
	defer indexes.Close()
	opened := make([]*executor.Opened, list.Len())
	for i := range opened {
		opened[i] = h.openIndex(r, &indexes, list.At(i))
	}
	ids := clusterWideIDs(r, list)
	return h.viewLoaded(r, ids, len(ids) > 0, func(tx *storage.ReadTx, _ *loadGuards) error {
		r.tx = tx
		r.str(`{"Results":[`)
		for i := range list.Len() {
			if i > 0 {
				r.str(`,`)
			}
			if err := h.multiGetElement(r, list.At(i), opened[i]); err != nil {
				return err
			}
			tx.Forget() // its answer is copied: the next one may hold as many pages again
		}
		r.str(`]}`)
		return nil
	})
}

// openIndex opens the index that an inner request needs; nil for none. What is wrong with the request is told when it is answered.
func (h *handler) openIndex(outer *request, indexes *executor.Bundle, v jsondoc.Value) (o *executor.Opened) {
	inner, err := innerRequest(outer, v, &reply{})
	rt, name, _ := h.router.find(inner.method, inner.path)
	if err != nil || outer.lease != "" || rt == nil || rt.needs != mayRead || !strings.HasSuffix(rt.path, "/queries") ||
		!strings.EqualFold(name, outer.dbName) || inner.params.get("debug") == "explain" {
		return nil
	}
	_ = guarded(inner, func(r *request) error {
		read := r.queryInBody
		if r.method == http.MethodGet {
			read = r.queryInURL
		}
		in, err := read()
		if err != nil {
			return err
		}
		q, err := h.plan(r, in)
		if err == nil {
			o = indexes.Open(r.http.Context(), q)
		}
		return err
	})
	return o
}

// multiGetElement runs one inner request and appends its answer.
func (h *handler) multiGetElement(outer *request, v jsondoc.Value, opened *executor.Opened) error {
	buf := takeBody()
	rep := reply{body: *buf}
	defer func() { giveBody(buf, rep.body) }()
	inner, err := innerRequest(outer, v, &rep)
	inner.opened = opened
	if err == nil {
		err = guarded(inner, h.serveInner)
	}
	if err != nil {
		h.fail(inner, err)
	}
	outer.str(`{"Result":`)
	if rep.status == http.StatusNotModified || len(rep.body) == 0 || is[*index.MissingError](err) { // which clients tell by an answer without a result
		outer.str(`null`)
	} else {
		outer.raw(rep.body)
	}
	outer.str(`,"StatusCode":`)
	if rep.status == 0 {
		rep.status = http.StatusOK
	}
	outer.int(int64(rep.status))
	outer.str(`,"Headers":{`)
	if rep.etag != "" {
		outer.str(`"ETag":`)
		outer.quote(`"` + rep.etag + `"`)
	}
	outer.str(`}}`)
	return outer.spill()
}

// serveInner answers a request inside multi_get. Only reads of the same database are served: what lies inside shares the permission
// of the outer request.
func (h *handler) serveInner(r *request) error {
	rt, name, allowed := h.router.find(r.method, r.path)
	switch {
	case rt == nil:
		return noRoute(r.method, r.path, allowed)
	case rt.needs != mayRead || !strings.EqualFold(name, r.dbName) || strings.HasSuffix(rt.path, "/multi_get"):
		return &unsupportedError{what: r.method + " " + r.path + " inside multi_get", hint: "reads of the same database can be bundled"}
	case first(r.header[snapshotHeader]) != "":
		return &invalidError{what: "header " + snapshotHeader + " inside multi_get", want: "it on multi_get itself, for all that it bundles"}
	case r.lease != "" && !readsSnapshot(rt):
		return &snapshotRouteError{method: r.method, path: r.path}
	}
	r.route = rt
	return rt.handle(h, r)
}

// innerRequest builds the request that one element stands for. It is there for the answer even when the element is broken.
func innerRequest(outer *request, v jsondoc.Value, rep *reply) (*request, error) {
	r := &request{
		reply: rep, method: http.MethodGet, http: outer.http, db: outer.db, dbName: outer.dbName, header: http.Header{},
		caller: outer.caller, lease: outer.lease, tx: outer.tx,
	}
	if v.Kind() != jsondoc.Object {
		return r, &invalidError{what: "an entry of Requests", json: clip(string(v.Raw())), want: "a JSON object"}
	}
	method, err1 := stringMember(v, "Method")
	url, err2 := stringMember(v, "Url")
	query, err3 := stringMember(v, "Query")
	if err := cmp.Or(err1, err2, err3); err != nil {
		return r, err
	}
	if url == "" {
		return r, &invalidError{what: "property Url", want: "a path, such as /databases/" + outer.dbName + "/docs"}
	}
	if method != "" {
		r.method = strings.ToUpper(method)
	}
	url, inURL, _ := strings.Cut(url, "?")
	r.path, r.query = decodePath(url), cmp.Or(strings.TrimPrefix(query, "?"), inURL)
	if !strings.HasPrefix(strings.ToLower(r.path), "/databases/") { // the path may begin behind the database
		r.path = "/databases/" + outer.dbName + r.path
	}
	r.params = parseParams(r.query)
	if headers, ok := v.Field("Headers"); ok && headers.Kind() == jsondoc.Object {
		for name, value := range headers.Fields() {
			if value.Kind() == jsondoc.String {
				r.header.Set(name, value.Str())
			}
		}
	}
	if content, ok := v.Field("Content"); ok && content.Kind() != jsondoc.Null {
		text := content.Raw()
		if content.Kind() == jsondoc.String {
			text = content.Bytes(nil)
		}
		r.content, r.length = bytes.NewReader(text), int64(len(text))
	}
	return r, nil
}

// decodePath undoes percent escapes where they are valid.
func decodePath(s string) string {
	if decoded, err := url.PathUnescape(s); err == nil {
		return decoded
	}
	return s
}
