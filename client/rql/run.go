package rql

import (
	"context"
	"iter"

	"github.com/rookerydb/rookery/client"
)

// Query is client.Query for a built query.
func Query[T any](ctx context.Context, s *client.Session, b Builder, options ...client.QueryOption) iter.Seq2[*T, error] {
	rql, options, err := b.Arguments(options...)
	if err != nil {
		return failed[T](err)
	}
	return client.Query[T](ctx, s, rql, options...)
}

// Stream is client.Stream for a built query.
func Stream[T any](ctx context.Context, s *client.Session, b Builder, options ...client.QueryOption) iter.Seq2[*T, error] {
	rql, options, err := b.Arguments(options...)
	if err != nil {
		return failed[T](err)
	}
	return client.Stream[T](ctx, s, rql, options...)
}

// Arguments returns the text of the query, and its parameters after options: what client.Count and client.LazyQuery take.
func (b Builder) Arguments(options ...client.QueryOption) (rql string, all []client.QueryOption, err error) {
	rql, parameters, err := b.Build()
	all = append(all, options...)
	for name, value := range parameters {
		all = append(all, client.Param(name, value))
	}
	return rql, all, err
}

func failed[T any](err error) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) { yield(nil, err) }
}
