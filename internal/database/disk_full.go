package database

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/storage"
)

// A full disk rejects writes that need space. Commands that only delete must still succeed, because
// they are the way to free space. Storage reserves some pages for such commands, and other commands
// in the same batch cannot make them fail (see failNonDeletes).

// commit commits cmd in a batch. A delete that fails because the disk is full is retried once,
// because a sync may have freed journals meanwhile.
func (db *DB) commit(ctx context.Context, cmd Command) error {
	err := db.commitOnce(ctx, cmd)
	if err != nil && isDiskFull(err) && cmd.Traits().Has(FreesSpace) {
		err = db.commitOnce(ctx, cmd)
	}
	for errors.Is(err, errResubmit) {
		err = db.commitOnce(ctx, cmd)
	}
	return retryAfterUniqueUpdate(ctx, db, cmd, err)
}

func isDiskFull(err error) bool {
	_, full := errors.AsType[*storage.DiskFullError](err)
	return full
}

// freesSpace reports whether all commands of the batch that have not failed only delete data.
func (b *batch) freesSpace() bool {
	for _, p := range b.commands {
		if p.err == nil && !p.traits.Has(FreesSpace) {
			return false
		}
	}
	return true
}

// failNonDeletes handles a batch that failed because the disk is full. If the batch has both
// deletes and other commands, it fails the others with err and returns true, so that the deletes
// run again without them. It returns false if the batch's base commit has failed, because then all
// commands fail.
func (b *batch) failNonDeletes(err error) (retry bool) {
	if !isDiskFull(err) || b.previousCommit.Wait() != nil {
		return false
	}
	for _, p := range b.commands {
		retry = retry || p.err == nil && p.traits.Has(FreesSpace)
	}
	if !retry || b.freesSpace() {
		return false
	}
	for _, p := range b.commands {
		if p.err == nil && !p.traits.Has(FreesSpace) {
			p.err = err
		}
	}
	return true
}
