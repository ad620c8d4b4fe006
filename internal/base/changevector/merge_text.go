package changevector

import "bytes"

// AppendMerged merges two vectors in text form, and appends the text of the result to dst. An empty
// text is the empty vector. Neither a nor b may overlap the spare capacity of dst.
//
// Nearly always, one vector is empty, both are equal, or both have a single entry for the same
// replica. In those cases AppendMerged does not parse the texts, and so does not validate them.
// Otherwise, errors are as for Parse.
func AppendMerged(dst, a, b []byte) ([]byte, error) {
	switch {
	case len(a) == 0 || bytes.Equal(a, b):
		return append(dst, b...), nil
	case len(b) == 0:
		return append(dst, a...), nil
	}
	if order, ok := compareSingleEntries(a, b); ok {
		if order > 0 {
			b = a
		}
		return append(dst, b...), nil
	}
	x, err := Parse(string(a))
	if err != nil {
		return dst, err
	}
	y, err := Parse(string(b))
	if err != nil {
		return dst, err
	}
	return Merge(x, y).AppendText(dst), nil
}

// compareSingleEntries compares the etags of two texts that each have a single entry with the same
// tag and database ID. order is negative, zero or positive as the etag of a is less than, equal to
// or greater than the etag of b. For any other texts, ok is false. It compares the digits without
// parsing them, so it assumes that etags have no leading zeros.
func compareSingleEntries(a, b []byte) (order int, ok bool) {
	tagA, restA, okA := bytes.Cut(a, []byte{':'})
	tagB, restB, okB := bytes.Cut(b, []byte{':'})
	if !okA || !okB || !bytes.Equal(tagA, tagB) {
		return 0, false
	}
	etagA, idA, _ := bytes.Cut(restA, []byte{'-'})
	etagB, idB, _ := bytes.Cut(restB, []byte{'-'})
	if !bytes.Equal(idA, idB) || bytes.IndexByte(idA, ',') >= 0 {
		return 0, false
	}
	if len(etagA) != len(etagB) {
		return len(etagA) - len(etagB), true
	}
	return bytes.Compare(etagA, etagB), true
}
