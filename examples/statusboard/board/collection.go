package board

import (
	"context"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/client"
)

// A collection holds all documents with one ID prefix. Its session tracks them, and saves only the
// documents that have changed. Loading by prefix needs no index, so the result is never stale.
type collection[T any] struct {
	session *client.Session
	name    string
	byID    map[string]*T
}

func loadCollection[T any](ctx context.Context, s *client.Session, prefix string) (*collection[T], error) {
	c := &collection[T]{session: s, name: strings.TrimSuffix(prefix, "/"), byID: map[string]*T{}}
	for doc, err := range client.LoadStartingWith[T](ctx, s, client.PrefixQuery{Prefix: prefix}) {
		if err != nil {
			return nil, fmt.Errorf("load %s: %w", c.name, err)
		}
		id, err := s.ID(doc)
		if err != nil {
			return nil, err
		}
		c.byID[id] = doc
	}
	return c, nil
}

// loadOrStore returns the document with the given ID. If there is none, it stores and returns doc.
func (c *collection[T]) loadOrStore(ctx context.Context, id string, doc *T) (*T, error) {
	if existing, ok := c.byID[id]; ok {
		return existing, nil
	}
	c.byID[id] = doc
	return doc, c.session.Store(ctx, doc, id)
}

// prune deletes the idle documents with their time series. It fails if more than limit remain.
func (c *collection[T]) prune(limit int, isIdle func(*T) bool) error {
	for id, doc := range c.byID {
		if !isIdle(doc) {
			continue
		}
		if err := c.session.Delete(doc); err != nil {
			return err
		}
		delete(c.byID, id)
	}
	if len(c.byID) > limit {
		return fmt.Errorf("%w: the board would have more than %d %s", ErrRejected, limit, c.name)
	}
	return nil
}
