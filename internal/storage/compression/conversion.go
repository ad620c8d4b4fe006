package compression

import (
	"bytes"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A Conversion gives values the compact format while their environment is copied. It trains new
// dictionaries, so that they fit the present values and hold no fragments of deleted ones. The caller
// calls Train for each name, Encode and Release for each value, and then Finish.
//
// The service must have no sessions in the meantime.
type Conversion struct {
	service    *Service
	references map[uint32]int64 // changes to the reference counts
}

// BeginConversion starts a conversion of the values in the service's environment.
func (s *Service) BeginConversion() *Conversion {
	return &Conversion{service: s, references: map[uint32]int64{}}
}

// Train trains a dictionary for a compact name, if its values are worth one.
func (c *Conversion) Train(name string) error {
	s := c.service
	if len(s.candidates) == compactDictionariesMax {
		return nil
	}
	sampled, err := s.sampleStored(name)
	defer sampled.wipe()
	if err != nil || sampled.seen == 0 {
		return err
	}
	trained, err := s.trainCandidate(name, sampled, nil)
	if err == nil && trained != nil {
		s.candidates[name] = trained
	}
	return err
}

// Encode appends the new stored form of a value to dst, and verifies that it can be decoded.
func (c *Conversion) Encode(dst []byte, name string, value []byte) ([]byte, error) {
	var decoder *zdict.Decoder
	if trained := c.service.candidates[name]; trained != nil {
		decoder = trained.decoder
	}
	encoded := decoder.EncodeCompact(dst, value)
	if !zdict.IsCompact(encoded[len(dst):]) {
		return encoded, nil
	}
	c.references[decoder.ID()]++
	both, err := decoder.Append(encoded, encoded[len(dst):])
	if err == nil && !bytes.Equal(both[len(encoded):], value) {
		err = &CorruptError{Dictionary: decoder.ID(), Reason: "a converted value differs from the original"}
	}
	return both[:len(encoded)], err
}

// Release records that the copy lacks a value that used the dictionary, which is 0 for none.
func (c *Conversion) Release(dictionary uint32) {
	if dictionary != 0 {
		c.references[dictionary]--
	}
}

// Finish updates the registry of the complete copy. It first adds the new dictionaries to the files of
// copies, which then suit both environments. The next Open removes the surplus from these files.
func (c *Conversion) Finish(target *storage.Env) error {
	candidates := c.service.candidates
	if len(candidates) > 0 {
		if err := c.service.writeCopies(nil); err != nil {
			return err
		}
	}
	if err := target.Update(deleteCompactNames); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(candidates)) {
		err := target.Update(func(tx *storage.WriteTx) error { return register(tx, candidates[name].dictionary) })
		if err != nil {
			return err
		}
	}
	return target.Update(func(tx *storage.WriteTx) error {
		for id, delta := range c.references {
			if err := adjustRefCount(tx, id, delta); err != nil {
				return err
			}
		}
		_, err := dropUnused(tx)
		return err
	})
}

// deleteCompactNames leaves all compact names without a current dictionary.
func deleteCompactNames(tx *storage.WriteTx) error {
	keys, err := compactNameKeys(tx)
	if err != nil || len(keys) == 0 {
		return err
	}
	tree, err := tx.WriteTree(registryTree)
	for i := 0; i < len(keys) && err == nil; i++ {
		_, err = tree.Delete(keys[i])
	}
	return err
}
