package docapi

import (
	"encoding/json"
	"iter"
	"net/http"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getCompareExchange returns the compare-exchange values with the given keys, in the order
// requested. Without keys, it returns a page of the values whose keys begin with startsWith, sorted
// by key. Each value comes with its index, which is the Raft index of its last change.
//
// If several keys are requested, a missing one is returned with the index -1. A missing key is
// omitted if it is the only one requested, and always for version 4 clients, which fail on an entry
// without a value. Some clients get 404 if their only key is missing (see wantsEmptyNotFound).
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
			if len(keys) == 1 && r.Client().WantsEmptyNotFound() {
				if _, ok, err := v.Get(keys[0]); !ok {
					r.Status = http.StatusNotFound
					return err
				}
			}
			includeMissing := len(keys) > 1 && !r.Client().IsVersion4()
			list, start, size = lookupExchanges(v, keys, includeMissing), 0, int(web.MaxInt)
		}
		return h.writeExchangeList(r, list, start, size)
	})
}

// lookupExchanges yields the values of the keys that exist. If includeMissing is set, it also
// yields an entry without a Value for each other key.
func lookupExchanges(v *values.View, keys []string, includeMissing bool) iter.Seq2[values.CompareExchange, error] {
	return func(yield func(values.CompareExchange, error) bool) {
		for _, key := range keys {
			value, ok, err := v.Get(key)
			if !ok && err == nil {
				value = values.CompareExchange{Key: key}
			}
			if (ok || includeMissing || err != nil) && !yield(value, err) {
				return
			}
		}
	}
}

func (h *handler) writeExchangeList(r *web.Request, list iter.Seq2[values.CompareExchange, error], start, pageSize int) error {
	clusterTxID := render.ClusterTransactionID(h.env, r)
	r.Str(`{"Results":[`)
	n := 0
	for value, err := range list {
		if err != nil {
			return err
		}
		if n++; n <= start {
			continue
		}
		if n-start > pageSize {
			break
		}
		if n > start+1 {
			r.Str(`,`)
		}
		if err := render.CompareExchange(r.Response, value, clusterTxID); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// putCompareExchange stores a value if the current value has the given index; index 0 means that
// the key must not exist. If the comparison fails, the response contains the current value.
func (h *handler) putCompareExchange(r *web.Request) error {
	key, index, err := exchangeParams(r)
	if err != nil {
		return err
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	object, metadata, err := splitExchangeValue(body)
	if err != nil {
		return err
	}
	cmd, err := values.NewPutCompareExchange(r.DBName, key, index, object, metadata)
	if err != nil {
		return err
	}
	return h.proposeExchange(r, cmd)
}

// splitExchangeValue returns the properties Object and @metadata of a compare-exchange value.
// object is JSON null if it is absent. metadata is nil if it is absent, null or empty.
func splitExchangeValue(v jsondoc.Value) (object, metadata json.RawMessage, err error) {
	object = json.RawMessage(`null`)
	if f, ok := v.Field("Object"); ok {
		object = json.RawMessage(f.Raw())
	} else if err := checkOnlyMetadata(v); err != nil {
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

// checkOnlyMetadata returns an error if v has any property other than @metadata. It catches a value
// that was sent without the "Object" wrapper, which would otherwise be lost silently.
func checkOnlyMetadata(v jsondoc.Value) error {
	for name := range v.Fields() {
		if name != "@metadata" {
			return &web.InvalidError{What: "property Object", Want: `the value in it, as {"Object":` + web.Truncate(string(v.Raw())) + `}`}
		}
	}
	return nil
}

// deleteCompareExchange deletes a value if it has the given index.
func (h *handler) deleteCompareExchange(r *web.Request) error {
	key, index, err := exchangeParams(r)
	if err != nil {
		return err
	}
	return h.proposeExchange(r, values.DeleteCompareExchange{Name: r.DBName, Key: key, Index: index})
}

// exchangeParams reads the query parameters "key" and "index".
func exchangeParams(r *web.Request) (key string, index uint64, err error) {
	if key = r.Params.Get("key"); key == "" {
		return "", 0, &web.InvalidError{What: "parameter key", Want: "the key of a compare-exchange value"}
	}
	n, err := r.Int64Param("index")
	if err == nil && n < 0 {
		err = &web.InvalidError{What: "parameter index", Value: r.Params.Get("index"), Want: "a non-negative integer"}
	}
	return key, uint64(n), err
}

// proposeExchange proposes cmd to the cluster and writes its outcome. The property Value is an
// object even if there is no value, because clients always decode it as an object.
func (h *handler) proposeExchange(r *web.Request, cmd state.Command) error {
	result, err := h.server.ProposeValues(r.HTTP.Context(), r.RaftRequestID(), cmd)
	if err != nil {
		return err
	}
	out := result.Exchange
	if out == nil { // The request ID was already used for a different kind of request.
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

// writeExchangeIncludes appends the compare-exchange values whose keys appear at paths in the
// loaded documents. Each value is written once, as a property named by its key. objectEmpty
// indicates that the enclosing object has no properties yet.
//
// A missing key is written with the index -1, so that clients need not request it again. Atomic
// guards are omitted, because clients treat a guard among the included values as an error.
func (h *handler) writeExchangeIncludes(r *web.Request, loaded []render.LoadedDocument, paths []string, objectEmpty bool) error {
	clusterTxID, seen := render.ClusterTransactionID(h.env, r), map[string]bool{}
	return h.clusterTx.ReadValues(r.HTTP.Context(), r.DBName, func(v *values.View) error {
		return walkPaths(loaded, paths, func(_ int, field jsondoc.Value) error {
			if field.Kind() != jsondoc.String {
				return nil
			}
			key := field.Str()
			folded := unicode15.ToLower(key)
			if seen[folded] || values.IsGuardKey(key) {
				return nil
			}
			if err := r.Reserve(mapEntryBytes + int64(len(folded))); err != nil {
				return err
			}
			seen[folded] = true
			value, ok, err := v.Get(key)
			if err != nil {
				return err
			}
			if !ok {
				value = values.CompareExchange{Key: key}
			}
			if !objectEmpty {
				r.Str(`,`)
			}
			objectEmpty = false
			r.Quote(value.Key)
			r.Str(`:`)
			return render.CompareExchange(r.Response, value, clusterTxID)
		})
	})
}
