package database

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/storage"
)

// A full disk rejects writes that need space. Commands that only delete must still succeed, because
// they are the way to free space. Storage reserves some pages for such commands, and other commands
// in the same batch cannot make them fail (see failNonDeletes).

// onlyDeletes reports whether cmd only deletes data.
func onlyDeletes(cmd Command) bool {
	switch c := cmd.(type) {
	case *Delete, *DeletePrefix, *DeleteAttachment, *RemoveRevisions, *PurgeTombstones, *unregisterConsumer, *expireReceipts, *cleanContent,
		*DeleteUniqueIndex:
		return true
	case *Batch:
		for _, sub := range c.Commands {
			if !onlyDeletes(sub) {
				return false
			}
		}
		return true
	}
	return false
}

// commit commits cmd in a batch. A delete that fails because the disk is full is retried once,
// because a sync may have freed journals meanwhile.
func (db *DB) commit(ctx context.Context, cmd Command) error {
	err := db.commitOnce(ctx, cmd)
	if err != nil && isDiskFull(err) && onlyDeletes(cmd) {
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

// onlyDeletes reports whether all commands of the batch that have not failed only delete data.
func (b *batch) onlyDeletes() bool {
	for _, p := range b.commands {
		if p.err == nil && !onlyDeletes(p.cmd) {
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
		retry = retry || p.err == nil && onlyDeletes(p.cmd)
	}
	if !retry || b.onlyDeletes() {
		return false
	}
	for _, p := range b.commands {
		if p.err == nil && !onlyDeletes(p.cmd) {
			p.err = err
		}
	}
	return true
}
