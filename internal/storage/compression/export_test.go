package compression

import (
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// Limits that the tests exercise.
const (
	DecodersCachedMax = decodersCachedMax
	EncodersMax       = encodersMax
)

// CachedCoders returns the number of decoders and encoders that the service has cached.
func (s *Service) CachedCoders() (decoders, encoders int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(*s.decoders.byID.Load()), len(s.encoders)
}

// EncoderCount returns how many encoders the session holds.
func (s *Session) EncoderCount() int { return len(s.encoders) }

// Dictionaries returns all readable dictionaries in ID order: from the registry in tx, supplemented
// by the copies in case the registry is corrupt. The error describes what was corrupt or missing,
// and the result is a best effort even then.
func Dictionaries(tx storage.Tx, fsys vfs.FS, dir string, sealer zdict.Sealer) ([]zdict.Dictionary, error) {
	var registered zdict.Copies
	var errs error
	for d, err := range registeredDictionaries(tx) {
		if err != nil {
			errs = errors.Join(errs, err)
			continue
		}
		d.Bytes = slices.Clone(d.Bytes)
		registered.Dictionaries = append(registered.Dictionaries, d)
	}
	copies, err := ReadCopies(fsys, dir, sealer)
	if fault.Of(err) == fault.Corrupt || errs != nil {
		errs = errors.Join(errs, err)
	}
	registered.Next = copies.Next // so that MergeCopies prefers the registry's dictionaries
	return zdict.MergeCopies(registered, copies).Dictionaries, errs
}
