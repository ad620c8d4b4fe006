package docapi

import (
	"encoding/json"
	"iter"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getCompareExchange answers with the compare-exchange values of the given keys, or with those whose keys begin with startsWith, in the order
// of the keys. Of several given keys, those without a value have the index -1; one that was asked for alone is left out. So are they all for clients of version 4, which fail
// on an entry without a value.
func (h *handler) getCompareExchange(r *web.Request) error {
	start, err := r.IntParam("start", 0)
	if err != nil {
		return err
	}
	size, err := r.IntParam("pageSize", int(web.MaxInt))
	if err != nil {
		return err
	}
	return h.clusterTx.ReadValues(r.HTTP.Context(), r.DBName, func(v *values.View) error {
		list := v.List(r.Params.Get("startsWith"))
		if r.Params.Has("key") {
			keys := r.Params.All("key")
			missing := len(keys) > 1 && !strings.HasPrefix(web.FirstValue(r.Header["Raven-Client-Version"]), "4.")
			list, start, size = exchangeOf(v, keys, missing), 0, int(web.MaxInt)
		}
		return h.exchangeListing(r, list, start, size)
	})
}

// exchangeOf yields the values of those of keys that have one; with missing, also the other keys, without Value.
func exchangeOf(v *values.View, keys []string, missing bool) iter.Seq2[values.CompareExchange, error] {
	return func(yield func(values.CompareExchange, error) bool) {
		for _, key := range keys {
			value, ok, err := v.Get(key)
			if !ok && err == nil {
				value = values.CompareExchange{Key: key}
			}
			if (ok || missing || err != nil) && !yield(value, err) {
				return
			}
		}
	}
}

func (h *handler) exchangeListing(r *web.Request, list iter.Seq2[values.CompareExchange, error], start, size int) error {
	vector := render.CompareExchangeVector(h.env, r)
	r.Str(`{"Results":[`)
	n := 0
	for value, err := range list {
		if err != nil {
			return err
		}
		if n++; n <= start {
			continue
		}
		if n-start > size {
			break
		}
		if n > start+1 {
			r.Str(`,`)
		}
		render.CompareExchange(r.Response, value, vector)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// putCompareExchange stores a value if the one that is there has the given index; index 0 says that there is none. Where that is not so
// the answer tells of the value that is there.
func (h *handler) putCompareExchange(r *web.Request) error {
	key, index, err := exchangeKey(r)
	if err != nil {
		return err
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	object, metadata, err := exchangeValue(body)
	if err != nil {
		return err
	}
	cmd, err := values.NewPutCompareExchange(r.DBName, key, index, object, metadata)
	if err != nil {
		return err
	}
	return h.changeExchange(r, cmd)
}

// exchangeValue takes the parts of a value: "Object", null when it is missing, and "@metadata", nil when it is missing, null or empty.
func exchangeValue(v jsondoc.Value) (object, metadata json.RawMessage, err error) {
	object = json.RawMessage(`null`)
	if f, ok := v.Field("Object"); ok {
		object = json.RawMessage(f.Raw())
	} else if err := onlyMetadata(v); err != nil {
		return nil, nil, err
	}
	f, ok := v.Field("@metadata")
	switch {
	case !ok || f.Kind() == jsondoc.Null:
		return object, nil, nil
	case f.Kind() != jsondoc.Object:
		return nil, nil, web.FieldError("@metadata", f, "a JSON object or null")
	case f.Len() == 0:
		return object, nil, nil
	}
	return object, json.RawMessage(f.Raw()), nil
}

// onlyMetadata refuses a value that somebody has given as it is: without "Object" around it, it would be lost.
func onlyMetadata(v jsondoc.Value) error {
	for name := range v.Fields() {
		if name != "@metadata" {
			return &web.InvalidError{What: "property Object", Want: `the value in it, as {"Object":` + web.Truncate(string(v.Raw())) + `}`}
		}
	}
	return nil
}

// deleteCompareExchange removes a value if it has the given index.
func (h *handler) deleteCompareExchange(r *web.Request) error {
	key, index, err := exchangeKey(r)
	if err != nil {
		return err
	}
	return h.changeExchange(r, values.DeleteCompareExchange{Name: r.DBName, Key: key, Index: index})
}

// exchangeKey reads the parameters key and index.
func exchangeKey(r *web.Request) (key string, index uint64, err error) {
	if key = r.Params.Get("key"); key == "" {
		return "", 0, &web.InvalidError{What: "parameter key", Want: "the key of a compare-exchange value"}
	}
	n, err := r.Int64Param("index")
	if err == nil && n < 0 {
		err = &web.InvalidError{What: "parameter index", Value: r.Params.Get("index"), Want: "a non-negative integer"}
	}
	return key, uint64(n), err
}

// changeExchange proposes cmd and answers with what became of it. Clients read Value as an object also where there is none.
func (h *handler) changeExchange(r *web.Request, cmd state.Command) error {
	result, err := h.server.ProposeValues(r.HTTP.Context(), r.RaftRequestID(), cmd)
	if err != nil {
		return err
	}
	out := result.Exchange
	if out == nil { // the request id was used for a request of another kind before
		return &web.InvalidError{What: "parameter raft-request-id", Value: r.RaftRequestID(), Want: "a unique ID for each request"}
	}
	r.IntField(`{"Index":`, int64(out.Index))
	r.Str(`,"Value":`)
	if out.Value == nil {
		r.Str(`{"Object":null}`)
	} else {
		r.Raw(out.Value)
	}
	r.Str(`,"Successful":`)
	r.Bool(out.Successful)
	r.Str(`}`)
	return nil
}

// exchangeIncludes appends the compare-exchange values to whose keys the paths of the found documents lead, each once, as members from key to
// value; first says that no member stands before them. A key without one has the index -1, so that clients need not ask again. Atomic guards are left out: clients take one among
// included values for an error.
func (h *handler) exchangeIncludes(r *web.Request, found []render.LoadedDocument, paths []string, first bool) error {
	vector, seen := render.CompareExchangeVector(h.env, r), map[string]bool{}
	return h.clusterTx.ReadValues(r.HTTP.Context(), r.DBName, func(v *values.View) error {
		for key := range textsAt(found, paths) {
			folded := strings.ToLower(key)
			if seen[folded] || values.IsGuardKey(key) {
				continue
			}
			seen[folded] = true
			value, ok, err := v.Get(key)
			if err != nil {
				return err
			}
			if !ok {
				value = values.CompareExchange{Key: key}
			}
			if !first {
				r.Str(`,`)
			}
			first = false
			r.Quote(value.Key)
			r.Str(`:`)
			render.CompareExchange(r.Response, value, vector)
		}
		return nil
	})
}

// textsAt yields the texts to which paths lead in documents.
func textsAt(found []render.LoadedDocument, paths []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := range found {
			if !found[i].Found {
				continue
			}
			for _, path := range paths {
				more := true
				found[i].Doc.Data.Root().Walk(path, func(v jsondoc.Value) bool {
					more = v.Kind() != jsondoc.String || yield(v.Str())
					return more
				})
				if !more {
					return
				}
			}
		}
	}
}
