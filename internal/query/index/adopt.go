package index

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/rookerydb/rookery/internal/storage"
)

// Adopt reassigns the indexes in o.Dir to o.DatabaseID, after they were restored together with
// their documents under a new database ID. No Set may be open on the directory, and o.Documents is
// not used.
//
// Adopt removes the indexes that are damaged or have read compare-exchange values, so that they are
// rebuilt. Whether an index is consistent with the documents is checked later, when it is opened.
func Adopt(o Options) error {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Set{opts: o}
	dirs, err := s.listDirectories()
	if err != nil {
		return fmt.Errorf("list restored indexes: %w", err)
	}
	for _, d := range dirs {
		if err := s.adopt(d.name); storage.IsDiskFull(err) {
			return err
		} else if err != nil {
			o.Logger.Warn("restored index cannot be used, rebuilding it", "dir", d.name, "err", err)
			s.removeDirectory(d.name)
		}
	}
	return nil
}

// errReadCompareExchange rejects a restored index that has read compare-exchange values. Such an
// index stores the Raft index of the last change it processed. A restored database gets new Raft
// indexes, so the stored one is meaningless.
var errReadCompareExchange = errors.New("it depends on compare-exchange values of the original database")

func (s *Set) adopt(dir string) error {
	env, err := storage.Open(s.storageOptions(dir))
	if err != nil {
		return err
	}
	return errors.Join(env.Update(func(tx *storage.WriteTx) error {
		// Without a database ID, the index was copied before it was initialized, and there is
		// nothing to reassign.
		if oldID, err := getMeta(tx, databaseKey); err != nil || oldID == nil {
			return err
		}
		if exchangeIndex, err := getExchangeIndex(tx); err != nil || exchangeIndex > 0 {
			return firstError(err, errReadCompareExchange)
		}
		return putMeta(tx, databaseKey, []byte(s.opts.DatabaseID))
	}), env.Close())
}
