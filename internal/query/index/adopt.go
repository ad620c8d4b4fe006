package index

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/rookerydb/rookery/internal/storage"
)

// Adopt makes the indexes in o.Dir those of o.DatabaseID: their documents were restored with them, under a new ID. No set may be open
// there, and o.Documents is not used. Whether each fits its documents is seen when it is opened; one that is damaged is removed.
func Adopt(o Options) error {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Set{o: o}
	found, err := s.directories()
	if err != nil {
		return fmt.Errorf("list restored indexes: %w", err)
	}
	for _, d := range found {
		if err := s.adopt(d.name); storage.IsDiskFull(err) {
			return err
		} else if err != nil {
			o.Logger.Warn("restored index cannot be used, rebuilding it", "dir", d.name, "err", err)
			s.removeDirectory(d.name)
		}
	}
	return nil
}

// errOtherValues: changes of compare-exchange values are numbered by the cluster, anew for a restored copy.
var errOtherValues = errors.New("it has read compare-exchange values of the original")

func (s *Set) adopt(dir string) error {
	env, err := storage.Open(s.environment(dir))
	if err != nil {
		return err
	}
	return errors.Join(env.Update(func(tx *storage.WriteTx) error {
		if before, err := getOwn(tx, databaseKey); err != nil || before == nil { // it was copied before it knew what it is
			return err
		}
		if exchanged, err := getExchanged(tx); err != nil || exchanged > 0 {
			return cmpError(err, errOtherValues)
		}
		return putOwn(tx, databaseKey, []byte(s.o.DatabaseID))
	}), env.Close())
}
