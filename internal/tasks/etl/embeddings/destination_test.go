package embeddings

import (
	"context"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// The destination has no database, so any write would panic.
func TestLoad_FormerOwnerWritesNothing(t *testing.T) {
	d := destination{fetcher: newFetcher(), confirmOwner: func(context.Context) error { return load.ErrFenced }}
	deletion := update{document: &document{id: "embeddings/task/a"}, exists: true}
	var refused load.RefusedError
	if err := d.loadGroup(t.Context(), []update{deletion}, &refused); !errors.Is(err, load.ErrFenced) || refused.Err != nil {
		t.Errorf("got %v and the refusal %v, want only %v", err, refused.Err, load.ErrFenced)
	}
}
