package compression

import (
	"bytes"
	"iter"
	"math/rand/v2"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A Sampler yields recent values that are stored under a compact name (zdict.IsCompactName), or none
// if the name has fewer than valuesMin. It yields them uncompressed, for which it may use s.
type Sampler func(s *Service, tx storage.Tx, name string, valuesMin int) iter.Seq2[[]byte, error]

// sampleStored returns shuffled samples for a compact name.
func (s *Service) sampleStored(name string) (sampled reservoir, err error) {
	err = s.opts.Env.View(func(tx *storage.ReadTx) error {
		sizeBytes := 0
		for value, err := range s.opts.Sample(s, tx, name, s.opts.TrainAfterValues) {
			if err != nil {
				return err
			}
			sampled.seen++
			sampled.items = append(sampled.items, slices.Clone(value))
			if sizeBytes += len(value); sampled.seen == samplesMax || sizeBytes >= samplesMax*zdict.SampleBytesMax {
				break
			}
		}
		return nil
	})
	sampled.shuffle(rand.NewPCG(0, 0))
	return sampled, err
}

// Precompress appends a stored form of value for Session.Adopt, so that the writer need not compress it. It
// guesses the dictionary from the last commit, and appends nothing without one. The name must be compact.
// previous is nil, or the stored form of the value that is being replaced.
func (s *Service) Precompress(dst []byte, name string, value, previous []byte) []byte {
	decoder, ok := s.lastUsed.Load(name)
	if !ok {
		return dst
	}
	if out := decoder.(*zdict.Decoder).ReencodeCompact(dst, value, previous); zdict.IsCompact(out[len(dst):]) {
		return out
	}
	return dst
}

// Adopt is like Compress for a value that Precompress has turned into stored. It reports false, and does
// nothing, unless that has used the current dictionary of name.
func (s *Session) Adopt(name string, value, stored []byte) (bool, error) {
	state, err := s.nameState(name)
	if id, _, _ := zdict.SplitCompact(stored); err != nil || id != state.current {
		return false, err
	}
	if invariant.Enabled {
		decoded, err := s.service.Decompress(s.tx, nil, stored)
		invariant.Assert(err != nil || bytes.Equal(decoded, value), "a value has changed since Precompress")
	}
	state.record(value, len(stored), &s.rng)
	return true, s.AddReference(state.current)
}

// compactDecoder returns the decoder of the current dictionary of a compact name.
func (s *Service) compactDecoder(tx storage.Tx, id uint32) (*zdict.Decoder, error) {
	d, err := s.decoder(tx, id)
	if err == nil && !d.IsCompact() {
		return nil, &CorruptError{Dictionary: id, Reason: "it is current for a name of another format"}
	}
	return d, err
}

// HasCompactDictionary reports whether any name has a current dictionary for the compact format.
func HasCompactDictionary(tx storage.Tx) (bool, error) {
	keys, err := compactNameKeys(tx)
	return len(keys) > 0, err
}

// compactNameKeys returns the registry's keys for the compact names.
func compactNameKeys(tx storage.Tx) (keys [][]byte, err error) {
	tree, found := tx.Tree(registryTree)
	if !found {
		return nil, nil
	}
	prefix := appendNameKey(nil, zdict.CompactPrefix)
	c := tree.Cursor()
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
		keys = append(keys, slices.Clone(c.Key()))
	}
	return keys, c.Err()
}
