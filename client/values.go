package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"strconv"
)

// clusterWide is the protocol's name for the cluster-wide transaction mode.
const clusterWide = "ClusterWide"

// A Value is a compare-exchange value: a key-value pair that the whole cluster agrees on, and that
// can be updated atomically through any node.
type Value[T any] struct {
	Key   string // case-insensitive
	Index int64  // Raft index of the last change, so it only increases; 0 if the value does not exist
	Value T
}

// wireValue is the wire format of a Value.
type wireValue struct {
	Key   string
	Index int64
	Value struct{ Object json.RawMessage }
}

func decodeValue[T any](w wireValue) (Value[T], error) {
	v := Value[T]{Key: w.Key, Index: w.Index}
	if len(w.Value.Object) == 0 {
		return v, nil
	}
	if err := json.Unmarshal(w.Value.Object, &v.Value); err != nil {
		return v, &DecodeError{w.Key, err}
	}
	return v, nil
}

// LoadValue returns the compare-exchange value with the given key. If it does not exist, ok is
// false.
func LoadValue[T any](ctx context.Context, s *Store, key string) (v Value[T], ok bool, err error) {
	for v, err := range streamValues[T](ctx, s, url.Values{"key": {key}}) {
		return v, err == nil, err
	}
	return Value[T]{Key: key}, false, nil
}

// Values returns an iterator over the compare-exchange values whose keys start with prefix, ordered
// by key. The values are decoded as they arrive.
func Values[T any](ctx context.Context, s *Store, prefix string) iter.Seq2[Value[T], error] {
	return streamValues[T](ctx, s, url.Values{"startsWith": {prefix}})
}

func streamValues[T any](ctx context.Context, s *Store, q url.Values) iter.Seq2[Value[T], error] {
	return func(yield func(Value[T], error) bool) {
		resp, err := s.do(ctx, &call{method: http.MethodGet, path: "/cmpxchg", query: q, effect: readOnly, stream: true})
		if err == nil && !resp.found() {
			if err = closeNotFound(resp); err == nil {
				return
			}
		}
		if err != nil {
			yield(Value[T]{}, err)
			return
		}
		defer func() { _ = resp.stream.Close() }()
		parse := func(text json.RawMessage) (w wireValue, err error) { return w, json.Unmarshal(text, &w) }
		for w, err := range streamArray(resp, "Results", parse) {
			var v Value[T]
			if err == nil {
				v, err = decodeValue[T](w)
			}
			if !yield(v, err) || err != nil {
				return
			}
		}
	}
}

// PutValue stores the compare-exchange value v if the existing value has the index v.Index. An
// index of 0 requires that the key does not exist.
//
// The ok result reports whether v was stored. In either case, current is the value that the key has
// after the call, so the caller can use it to retry.
func PutValue[T any](ctx context.Context, s *Store, v Value[T]) (current Value[T], ok bool, err error) {
	body, err := json.Marshal(struct{ Object T }{v.Value})
	if err != nil {
		return current, false, &UsageError{"value " + v.Key, err.Error()}
	}
	return changeValue[T](ctx, s, http.MethodPut, v.Key, v.Index, body)
}

// DeleteValue deletes the compare-exchange value with the given key if it has the given index. The
// ok result reports whether it did. If ok is false, current is the existing value.
func DeleteValue[T any](ctx context.Context, s *Store, key string, index int64) (current Value[T], ok bool, err error) {
	return changeValue[T](ctx, s, http.MethodDelete, key, index, nil)
}

func changeValue[T any](
	ctx context.Context, s *Store, method, key string, index int64, body []byte,
) (current Value[T], ok bool, err error) {
	// The request ID makes retries idempotent.
	q := url.Values{"key": {key}, "index": {strconv.FormatInt(index, 10)}, "raft-request-id": {newRequestID()}}
	resp, err := s.do(ctx, &call{method: method, path: "/cmpxchg", query: q, body: body, effect: idempotent})
	if err != nil {
		return current, false, err
	}
	var result struct {
		wireValue

		Successful bool
	}
	if err := json.Unmarshal(resp.body, &result); err != nil {
		return current, false, &AnswerError{resp.url, err}
	}
	s.observeRaftIndex(result.Index)
	result.Key = key
	current, err = decodeValue[T](result.wireValue)
	return current, result.Successful, err
}

// valueCommand is a batch command that changes a compare-exchange value.
type valueCommand struct {
	Type     string
	ID       string `json:"Id"`
	Index    int64
	Document any `json:",omitempty"`
}

// PutValue queues a command that stores a compare-exchange value as part of the next
// [Session.SaveChanges]. The save fails unless the existing value has the given index; an index of
// 0 requires that the key does not exist. The session must have been opened with
// [SessionOptions.ClusterWide].
func (s *Session) PutValue(key string, value any, index int64) error {
	c := &valueCommand{"CompareExchangePUT", key, index, struct{ Object any }{value}}
	return s.deferCommand(&deferredCommand{id: key, body: c, isCompareExchange: true})
}

// DeleteValue queues the deletion of a compare-exchange value as part of the next
// [Session.SaveChanges], on the condition that the value has the given index. The session must have
// been opened with [SessionOptions.ClusterWide].
func (s *Session) DeleteValue(key string, index int64) error {
	return s.deferCommand(&deferredCommand{
		id: key, body: &valueCommand{Type: "CompareExchangeDELETE", ID: key, Index: index}, isCompareExchange: true,
	})
}
