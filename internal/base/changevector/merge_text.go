package changevector

import "bytes"

// AppendMerged merges two vectors in text form, and appends the text of the result to dst. An empty
// text is the empty vector. Neither a nor b may overlap the spare capacity of dst. Errors are as
// for Parse.
//
// Nearly always, one vector is empty or both have a single entry for the same replica. Those cases
// need no parsing.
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
// tag and database ID. For any other texts, ok is false. It compares the digits without parsing
// them, so it assumes that etags have no leading zeros.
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
