package database

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database/writeset"
)

// ExceedsStrictLimit reports whether err refuses a transaction as too large for a strict database.
func ExceedsStrictLimit(err error) bool {
	_, ok := errors.AsType[*writeset.TooLargeError](err)
	return ok
}

// WriteInParts passes items to write, which commits them in one transaction. If that is too large,
// it passes them in smaller parts, in order. It is for items that need not be written atomically,
// and whose size is unknown in advance, because it depends on scripts, revisions or attachments.
// It stops at any other error, and at a single item that is too large.
func WriteInParts[T any](items []T, write func(part []T) error) error {
	for count := len(items); len(items) > 0; {
		count = min(count, len(items))
		err := write(items[:count])
		output, exceedsOutputLimit := errors.AsType[*PatchOutputError](err)
		_, exceedsMemory := errors.AsType[*memory.LimitError](err)
		switch {
		case err == nil:
			items = items[count:]
		case count > 1 && exceedsOutputLimit:
			count = max(output.Position, 1)
		case count > 1 && (exceedsMemory || ExceedsStrictLimit(err)):
			count /= 2
		default:
			return err
		}
	}
	return nil
}
