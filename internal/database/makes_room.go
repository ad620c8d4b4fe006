package database

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/storage"
)

// A full disk refuses what grows. What only removes must go on, as it is the way out: storage keeps some pages for it, and it is not
// refused because of others in its batch.

// makesRoom says whether cmd only removes.
func makesRoom(cmd Command) bool {
	switch c := cmd.(type) {
	case *Delete, *DeletePrefix, *DeleteAttachment, *RemoveRevisions, *Forget, *unfollow, *expireReceipts, *cleanContent:
		return true
	case *Batch:
		for _, one := range c.Commands {
			if !makesRoom(one) {
				return false
			}
		}
		return true
	}
	return false
}

// commit commits cmd with others. A removal that a full disk refused is tried once more: a sync may have given journals back.
func (db *DB) commit(ctx context.Context, cmd Command) error {
	err := db.commitOnce(ctx, cmd)
	if err != nil && isDiskFull(err) && makesRoom(cmd) {
		return db.commitOnce(ctx, cmd)
	}
	return err
}

func isDiskFull(err error) bool {
	_, full := errors.AsType[*storage.DiskFullError](err)
	return full
}

// makesRoom says whether all commands of the batch that have no answer yet only remove.
func (b *batch) makesRoom() bool {
	for _, p := range b.commands {
		if p.err == nil && !makesRoom(p.cmd) {
			return false
		}
	}
	return true
}

// refuseGrowth answers the commands that may have asked for room, if it was this batch that a full disk refused, and others are left to
// be run without them.
func (b *batch) refuseGrowth(err error) (others bool) {
	if !isDiskFull(err) || b.base.Wait() != nil {
		return false
	}
	for _, p := range b.commands {
		others = others || p.err == nil && makesRoom(p.cmd)
	}
	if !others || b.makesRoom() {
		return false
	}
	for _, p := range b.commands {
		if p.err == nil && !makesRoom(p.cmd) {
			p.err = err
		}
	}
	return true
}
