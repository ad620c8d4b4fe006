package compression

import (
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A Session compresses values within one write transaction. It is not safe for concurrent use.
//
// All its changes to the environment are part of the transaction. The samples and ratios that it
// gathers are kept if Committed is called, and discarded otherwise.
type Session struct {
	service  *Service
	tx       *storage.WriteTx
	txID     storage.TxID
	names    []*nameState // in order of first use
	byName   map[string]*nameState
	encoders []*zdict.Encoder // most recently used last
	rng      rand.PCG
	ended    bool

	firstName nameState // saves most sessions an allocation
}

// nameState is a session's state for one name.
type nameState struct {
	name          string
	current       uint32         // dictionary for new values, or 0 for none
	expectedRatio float64        // the ratio expected of that dictionary
	values        int            // number of values recorded in this session
	rawBytes      int            // their total size before compression
	storedBytes   int            // their total size after compression
	compact       *zdict.Decoder // for current, once a compact name has used it

	// whether the session keeps samples of the values
	collecting bool
	samples    reservoir
}

// Compress appends the stored form of value to dst. It compresses the value with name's dictionary
// if that saves enough space. The result may be stored and moved as it is; if it is stored a second
// time, the caller must call AddReference. When it is replaced or deleted, the caller must call
// Release. Both take the dictionary ID that zdict.DecodeHeader returns for the stored form.
//
// On error, Compress returns dst unchanged, with a *NameError or a storage error. After a storage
// error, the transaction can only be rolled back.
func (s *Session) Compress(dst []byte, name string, value []byte) ([]byte, error) {
	state, err := s.nameState(name)
	if err != nil {
		return dst, err
	}
	start := len(dst)
	if dst, err = s.encode(dst, state, value); err != nil {
		return dst, err
	}
	if h, _, _ := zdict.DecodeHeader(dst[start:]); h.Dictionary != 0 && !mutation.Is(mutation.SkipDictionaryTracking) {
		if err := adjustRefCount(s.tx, h.Dictionary, 1); err != nil {
			return dst[:start], err
		}
	}
	state.record(value, len(dst)-start, &s.rng)
	return dst, nil
}

// encode appends the stored form of value, in the format that the name selects.
func (s *Session) encode(dst []byte, state *nameState, value []byte) (_ []byte, err error) {
	id := state.current
	if zdict.IsCompactName(state.name) {
		if id != 0 && state.compact == nil {
			if state.compact, err = s.service.compactDecoder(s.tx, id); err != nil {
				return dst, err
			}
		}
		return state.compact.EncodeCompact(dst, value), nil
	}
	if len(value) > zdict.DictionaryValueBytesMax {
		id = 0
	}
	e, err := s.encoder(id)
	if err != nil {
		return dst, err
	}
	return e.Append(dst, value), nil
}

// AddReference adds a reference to the dictionary with the given ID, because a value compressed
// with it was stored a second time. It does nothing if the ID is 0.
func (s *Session) AddReference(dictionary uint32) error { return s.adjustRefs(dictionary, 1) }

// Release removes a reference to the dictionary with the given ID, because a value compressed with
// it was replaced or deleted. It does nothing if the ID is 0.
//
// It returns a *CorruptError if the reference count is already zero. It may also return a
// *zdict.UnknownDictionaryError or a storage error.
func (s *Session) Release(dictionary uint32) error { return s.adjustRefs(dictionary, -1) }

func (s *Session) adjustRefs(dictionary uint32, delta int64) error {
	invariant.Assert(!s.ended, "reference count changed after the session ended")
	if dictionary == 0 {
		return nil
	}
	return adjustRefCount(s.tx, dictionary, delta)
}

// DropUnused removes the dictionaries that no value needs any more, and returns their count. They
// remain in the copies until these are next rewritten.
func (s *Session) DropUnused() (int, error) {
	invariant.Assert(!s.ended, "DropUnused called after the session ended")
	return dropUnused(s.tx)
}

// Committed ends the session after its transaction has committed.
func (s *Session) Committed() {
	invariant.Assert(!s.ended, "session ended twice")
	s.service.mergeSession(s)
	s.end()
}

// Discard ends the session and discards its samples and ratios. It does nothing after Committed or
// Discard.
func (s *Session) Discard() {
	if !s.ended {
		s.end()
	}
}

func (s *Session) end() {
	s.ended = true
	for _, state := range s.names {
		if s.service.opts.Wipe {
			state.samples.wipe()
		}
	}
	for _, e := range s.encoders {
		s.service.putEncoder(e)
	}
	clear(s.names)
	clear(s.byName)
	s.tx, s.names, s.encoders, s.firstName = nil, s.names[:0], nil, nameState{}
}

// Recycle lets Service.Begin reuse a session that has ended. The caller must not use it again.
func (s *Session) Recycle() {
	invariant.Assert(s.ended, "Recycle called before the session ended")
	s.service.sessions.Put(s)
}

// nameState returns the session's state for name. On first use, it looks up the current dictionary
// in the transaction, and registers a waiting candidate.
func (s *Session) nameState(name string) (*nameState, error) {
	invariant.Assert(!s.ended, "Compress called after the session ended")
	if state := s.byName[name]; state != nil {
		return state, nil
	}
	if len(name) == 0 || len(name) > zdict.NameBytesMax {
		return nil, &NameError{Bytes: len(name)}
	}
	current, err := loadCurrentID(s.tx, name)
	if err != nil {
		return nil, err
	}
	if c := s.service.pendingCandidate(name, current); c != nil {
		if err := s.register(c); err != nil {
			return nil, err
		}
		current = c.dictionary.ID
	}
	expectedRatio, err := s.service.expectedRatio(s.tx, name, current)
	if err != nil {
		return nil, err
	}
	state := &s.firstName
	if len(s.names) > 0 {
		state = new(nameState)
	}
	*state = nameState{name: name, current: current, expectedRatio: expectedRatio}
	state.collecting = !zdict.IsCompactName(name) && s.service.tryStartCollecting(name, current)
	s.names, s.byName[name] = append(s.names, state), state
	return state, nil
}

// register registers a trained dictionary in the transaction, and drops unused ones.
func (s *Session) register(c *candidate) error {
	if mutation.Is(mutation.KeepLostDictionary) && c.registered {
		return nil
	}
	c.registered = true
	if err := register(s.tx, c.dictionary); err != nil {
		return err
	}
	_, err := dropUnused(s.tx)
	return err
}

// encoder returns the encoder for dictionary id.
func (s *Session) encoder(id uint32) (*zdict.Encoder, error) {
	last := len(s.encoders) - 1
	for i := last; i >= 0; i-- {
		if e := s.encoders[i]; e.ID() == id {
			copy(s.encoders[i:], s.encoders[i+1:])
			s.encoders[last] = e
			return e, nil
		}
	}
	e, err := s.service.takeEncoder(s.tx, id)
	if err != nil {
		return nil, err
	}
	if len(s.encoders) == encodersMax {
		s.service.putEncoder(s.encoders[0])
		s.encoders = append(s.encoders[:0], s.encoders[1:]...)
	}
	s.encoders = append(s.encoders, e)
	return e, nil
}

// record adds value, whose stored form has the length storedBytes, to the statistics and the
// samples. It ignores a value that is too short to be compressed, or too long to be compressed with
// a dictionary.
func (s *nameState) record(value []byte, storedBytes int, rng rand.Source) {
	if len(value) < zdict.CompressBytesMin || len(value) > zdict.DictionaryValueBytesMax {
		return
	}
	s.values++
	s.rawBytes += len(value)
	s.storedBytes += storedBytes
	if s.collecting {
		s.samples.offer(value, rng)
	}
}
