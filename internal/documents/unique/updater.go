package unique

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Database runs transactions. Update may call fn several times, and commits only the last.
type Database interface {
	View(fn func(*storage.ReadTx) error) error
	Update(fn func(*storage.WriteTx) error) error
}

// An Updater builds, updates and deletes the indexes of one database, in bounded steps. It is safe
// for concurrent use: callers that need the same index take turns at the same build.
type Updater struct {
	store        *docstore.Store
	budget       *memory.Budget
	databaseName string

	mu     ctxsync.Mutex // held for a whole step, so the database's writer must never take it
	builds map[[idBytes]byte]*build
}

// NewUpdater returns an Updater whose builds take their memory from budget, which may be nil.
func NewUpdater(store *docstore.Store, budget *memory.Budget, databaseName string) *Updater {
	return &Updater{store: store, budget: budget, databaseName: databaseName, builds: map[[idBytes]byte]*build{}}
}

// Close releases the memory and the files of unfinished builds, which must then start again.
func (u *Updater) Close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, b := range u.builds {
		u.endBuildLocked(b.index)
	}
}

// Update runs one step of building or updating x, and reports whether x is then up to date. A build
// holds memory between its steps, so some caller must go on to complete or delete the index.
func (u *Updater) Update(ctx context.Context, db Database, x *Index) (isUpToDate bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	if err := u.mu.LockContext(ctx); err != nil {
		return false, err
	}
	defer u.mu.Unlock()
	if b, ok := u.builds[x.id]; ok {
		hasEnded, err := b.step(db)
		isCanceled := errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))
		hasFailed := err != nil && !isCanceled
		if hasEnded || hasFailed {
			u.endBuildLocked(x)
		}
		return false, err
	}

	var b *build
	err = db.Update(func(tx *storage.WriteTx) (err error) {
		if isUpToDate, err = x.Update(tx, u.store); err == nil {
			b, err = u.prepareBuild(tx, x)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	if b != nil {
		holder := memory.Holder{Kind: memory.Job, Database: u.databaseName, Name: "unique index " + x.Name}
		b.account = u.budget.Open(holder)
		u.builds[x.id] = b
	}
	return isUpToDate, nil
}

// prepareBuild deletes some entries of an index that needs a build. Once none remain, it returns that
// build, without an account.
func (u *Updater) prepareBuild(tx *storage.WriteTx, x *Index) (b *build, err error) {
	h, _, err := x.loadHeader(tx)
	if err != nil || !h.needsBuild() {
		return nil, err
	}
	if isEmpty, err := x.deleteEntries(tx); err != nil || !isEmpty {
		return nil, err
	}
	b = &build{index: x, store: u.store}
	if b.lastEtag, err = u.store.LastEtag(tx); err != nil {
		return nil, err
	}
	return b, x.putHeader(tx, buildHeader(b.lastEtag, 0))
}

// Delete ends the build of x, if there is one, and runs one step of Index.Delete.
func (u *Updater) Delete(ctx context.Context, db Database, x *Index) error {
	if err := u.mu.LockContext(ctx); err != nil {
		return err
	}
	defer u.mu.Unlock()
	u.endBuildLocked(x)
	return db.Update(x.Delete)
}

func (u *Updater) endBuildLocked(x *Index) {
	if b, ok := u.builds[x.id]; ok {
		b.close()
		delete(u.builds, x.id)
	}
}
