package compression

import (
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// Bounds that tests go to.
const (
	DecodersCachedMax = decodersCachedMax
	EncodersMax       = encodersMax
)

// Kept returns how many coders the service keeps.
func (s *Service) Kept() (decoders, encoders int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(*s.decoders.current.Load()), len(s.encoders)
}

// Encoders returns how many encoders the session holds.
func (s *Session) Encoders() int { return len(s.encoders) }

// Dictionaries returns every dictionary that can still be read, by id: from the registry in tx and, where that is damaged, from
// the copies. The error says what was damaged or missing; the result is as good as it can be.
func Dictionaries(tx storage.Tx, fsys vfs.FS, dir string, sealer zdict.Sealer) ([]zdict.Dictionary, error) {
	var registered zdict.Copies
	var problems error
	for d, err := range dictionariesIn(tx) {
		if err != nil {
			problems = errors.Join(problems, err)
			continue
		}
		d.Bytes = slices.Clone(d.Bytes)
		registered.Dictionaries = append(registered.Dictionaries, d)
	}
	copies, err := ReadCopies(fsys, dir, sealer)
	if fault.Of(err) == fault.Corrupt || problems != nil {
		problems = errors.Join(problems, err)
	}
	registered.Next = copies.Next // so that the registry is believed
	return zdict.MergeCopies(registered, copies).Dictionaries, problems
}
