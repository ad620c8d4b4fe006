package rql

import (
	"context"
	"iter"

	"github.com/rookerydb/rookery/client"
)

// Query is like [client.Query] but takes a [Builder].
func Query[T any](ctx context.Context, s *client.Session, b Builder, options ...client.QueryOption) iter.Seq2[*T, error] {
	rql, options, err := b.Arguments(options...)
	if err != nil {
		return errorSeq[T](err)
	}
	return client.Query[T](ctx, s, rql, options...)
}

// Stream is like [client.Stream] but takes a [Builder].
func Stream[T any](ctx context.Context, s *client.Session, b Builder, options ...client.QueryOption) iter.Seq2[*T, error] {
	rql, options, err := b.Arguments(options...)
	if err != nil {
		return errorSeq[T](err)
	}
	return client.Stream[T](ctx, s, rql, options...)
}

// Arguments returns the text of the query, and a list with the given options followed by one
// [client.Param] for each parameter of the query. Use it to pass the query to functions such as
// [client.Count] and [client.LazyQuery].
func (b Builder) Arguments(options ...client.QueryOption) (rql string, all []client.QueryOption, err error) {
	rql, parameters, err := b.Build()
	all = append(all, options...)
	for name, value := range parameters {
		all = append(all, client.Param(name, value))
	}
	return rql, all, err
}

// errorSeq returns a sequence that yields only err.
func errorSeq[T any](err error) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) { yield(nil, err) }
}
