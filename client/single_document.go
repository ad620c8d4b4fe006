package client

import (
	"cmp"
	"context"
)

// Get loads one document without a session. If the document does not exist, ok is false.
func Get[T any](ctx context.Context, store *Store, id string) (doc *T, ok bool, err error) {
	return Load[T](ctx, store.Session(), id, Untracked())
}

// Put saves one document without a session, and returns its final ID. The arguments are the same as
// for [Session.Store].
//
// Put replaces an existing document completely, including its custom metadata and any properties
// that the type of doc lacks. It makes no concurrency check unless it is given
// [ExpectChangeVector]. To read, modify and write a document safely, use a [Session].
//
// If the ID is generated, Put expects that no such document exists, as a session does.
func (s *Store) Put(ctx context.Context, doc any, id string, options ...StoreOption) (string, error) {
	session := s.Session()
	if named := cmp.Or(id, s.config.Conventions.currentID(doc)); named != "" && !session.isIDCompletedByServer(named) {
		options = append([]StoreOption{Overwrite()}, options...)
	}
	if err := session.Store(ctx, doc, id, options...); err != nil {
		return "", err
	}
	if err := session.SaveChanges(ctx); err != nil {
		return "", err
	}
	return session.ID(doc)
}

// Delete deletes one document without a session. It succeeds even if the document does not exist.
// The options are the same as for [Session.DeleteID].
func (s *Store) Delete(ctx context.Context, id string, options ...StoreOption) error {
	session := s.Session()
	if err := session.DeleteID(id, options...); err != nil {
		return err
	}
	return session.SaveChanges(ctx)
}
