package zdict

// A Set decompresses values for any of its dictionaries. It is meant for tools that have a backup
// file of the dictionaries (see Copies), but no open storage environment. With an open environment,
// compression.Service uses a bounded cache of decoders instead.
//
// Once all calls to Add are done, Append is safe for concurrent use.
type Set struct {
	noDictionary *Decoder // for values without a dictionary
	decoders     map[uint32]*Decoder
}

// NewSet returns an empty set, which can only read values without a dictionary.
func NewSet() (*Set, error) {
	noDictionary, err := NewDecoder(nil, DecoderOptions{})
	if err != nil {
		return nil, err
	}
	return &Set{noDictionary: noDictionary, decoders: map[uint32]*Decoder{}}, nil
}

// Add adds dictionary d, unless the set already contains its ID. It returns a *CorruptError if d is
// invalid.
func (s *Set) Add(d Dictionary) error {
	if s.decoders[d.ID] != nil {
		return nil
	}
	dec, err := NewDecoder(&d, DecoderOptions{})
	if err != nil {
		return err
	}
	s.decoders[d.ID] = dec
	return nil
}

// Append decompresses a stored value and appends the result to dst. It may return a *CorruptError
// or *UnknownDictionaryError.
func (s *Set) Append(dst, stored []byte) ([]byte, error) {
	h, _, err := DecodeHeader(stored)
	if err != nil {
		return dst, err
	}
	if h.Dictionary == 0 {
		return s.noDictionary.Append(dst, stored)
	}
	dec := s.decoders[h.Dictionary]
	if dec == nil {
		return dst, &UnknownDictionaryError{ID: h.Dictionary}
	}
	return dec.Append(dst, stored)
}
