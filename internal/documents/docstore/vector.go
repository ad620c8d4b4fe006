package docstore

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// appendVector appends the change vector of a write with the given etag: previous, which may be
// empty, with this replica's entry set to etag. previous must not overlap the spare capacity of
// dst.
//
// Almost always previous is empty or already has this replica's entry. Neither case needs parsing.
func (s *Store) appendVector(dst, previous []byte, etag int64) ([]byte, error) {
	id := s.WriterID()
	if len(previous) == 0 || s.isOwnVector(previous, id) {
		dst = append(dst, s.tag...)
		dst = append(dst, ':')
		dst = strconv.AppendInt(dst, etag, 10)
		dst = append(dst, '-')
		return append(dst, id...), nil
	}
	if start, end, ok := s.findOwnEtag(previous, id); ok {
		dst = append(dst, previous[:start]...)
		dst = strconv.AppendInt(dst, etag, 10)
		return append(dst, previous[end:]...), nil
	}
	v, err := changevector.Parse(string(previous))
	if err != nil {
		return dst, fmt.Errorf("stored change vector %q: %w", previous, err)
	}
	return v.With(s.tag, etag, id).Compact().AppendText(dst), nil
}

// findOwnEtag returns the range of the etag in the entry "tag:etag-id" of the change vector v. ok
// is false unless the first entry with that ID has this replica's tag.
func (s *Store) findOwnEtag(v []byte, id string) (start, end int, ok bool) {
	end = bytes.Index(v, []byte(id)) - 1
	if end < 0 {
		return 0, 0, false
	}
	entry := bytes.LastIndexByte(v[:end], ' ') + 1
	colon := bytes.LastIndexByte(v[:end], ':')
	return colon + 1, end, colon > entry && string(v[entry:colon]) == s.tag
}

// isOwnVector reports whether v consists of only this replica's entry, in the form "tag:etag-id".
func (s *Store) isOwnVector(v []byte, id string) bool {
	head, tail := len(s.tag)+1, len(id)+1
	return len(v) > head+tail && string(v[:len(s.tag)]) == s.tag && v[head-1] == ':' &&
		string(v[len(v)-tail+1:]) == id && bytes.IndexByte(v[head:len(v)-tail], ',') < 0 && v[len(v)-tail] == '-'
}
