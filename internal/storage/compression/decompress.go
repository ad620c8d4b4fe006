package compression

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// Decompress decodes a stored value, which must have been read from tx, and appends the result to
// dst. It needs no Session, so it keeps working if the caller has turned off compression for new
// values. It does not allocate if dst is large enough and the dictionary's decoder is cached.
//
// On error it returns dst unchanged, with a *zdict.CorruptError, a *zdict.UnknownDictionaryError, a
// *CorruptError or a storage error.
func (s *Service) Decompress(tx storage.Tx, dst, stored []byte) ([]byte, error) {
	if zdict.IsCompact(stored) {
		id, rawBytes, block := zdict.SplitCompact(stored)
		dec, err := s.decoder(tx, id)
		if err != nil {
			return dst, err
		}
		return dec.AppendCompact(dst, rawBytes, block)
	}
	h, body, err := zdict.DecodeHeader(stored)
	if err != nil {
		return dst, err
	}
	if !h.Compressed {
		return append(dst, body...), nil
	}
	dec, err := s.decoder(tx, h.Dictionary)
	if err != nil {
		return dst, err
	}
	return dec.Append(dst, stored)
}

// decoder returns the decoder for dictionary id, which a value in tx refers to.
func (s *Service) decoder(tx storage.Tx, id uint32) (*zdict.Decoder, error) {
	c := s.decoders.get(id)
	if c == nil {
		return s.loadDecoder(tx, id)
	}
	if c.registeredTx > tx.ID() { // a value is never older than its dictionary, so the stored bytes are corrupt
		return nil, &CorruptError{Dictionary: id, Reason: "a value that is older than the dictionary refers to it"}
	}
	return c.decoder, nil
}

// loadDecoder creates the decoder for a dictionary that is not in the cache.
func (s *Service) loadDecoder(tx storage.Tx, id uint32) (*zdict.Decoder, error) {
	d, registeredTx, found, err := lookupRegistered(tx, id)
	switch {
	case fault.Of(err) == fault.Corrupt:
		d, registeredTx, err = s.loadFromCopies(id, err)
	case err == nil && !found:
		// do not fall back to the copies, which may contain dictionaries that were never registered
		err = &zdict.UnknownDictionaryError{ID: id}
	}
	if err != nil {
		return nil, err
	}
	if registeredTx >= tx.ID() {
		// registered by this transaction, which may still roll back, so do not cache it
		if _, isWriter := tx.(*storage.WriteTx); isWriter {
			return s.uncommittedDecoder(d)
		}
	}
	dec, err := zdict.NewDecoder(&d, s.decoderOptions())
	if err != nil {
		return nil, err
	}
	s.decoders.add(id, &cachedDecoder{decoder: dec, registeredTx: registeredTx})
	return dec, nil
}

// lookupRegistered returns a dictionary from the registry, and the transaction that registered it.
func lookupRegistered(tx storage.Tx, id uint32) (d zdict.Dictionary, registeredTx storage.TxID, found bool, err error) {
	d, found, err = loadDictionary(tx, id)
	if err != nil || !found {
		return d, 0, found, err
	}
	u, _, err := loadUsage(tx, id)
	return d, u.registeredTx, true, err
}

// loadFromCopies looks for a dictionary in the copies, after reading the registry has failed with
// registryErr. The transaction ID that it returns is always 0, because the copies do not record
// which transaction registered a dictionary.
func (s *Service) loadFromCopies(id uint32, registryErr error) (zdict.Dictionary, storage.TxID, error) {
	copies, err := ReadCopies(s.opts.FS, s.opts.Dir, s.opts.Sealer)
	for _, d := range copies.Dictionaries {
		if d.ID == id {
			s.opts.Logger.Warn("dictionary read from a copy", "dir", s.opts.Dir, "dictionary", id, "err", registryErr)
			return d, 0, nil
		}
	}
	return zdict.Dictionary{}, 0, errors.Join(registryErr, err)
}

// uncommittedDecoder returns the decoder for a dictionary that the calling transaction has
// registered itself.
func (s *Service) uncommittedDecoder(d zdict.Dictionary) (*zdict.Decoder, error) {
	s.mu.Lock()
	c := s.candidates[d.Name]
	s.mu.Unlock()
	if c != nil && c.dictionary.ID == d.ID {
		return c.decoder, nil
	}
	return zdict.NewDecoder(&d, s.decoderOptions())
}
