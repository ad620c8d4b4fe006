package jsondoc

import "bytes"

// Check validates b and returns it as a Doc, without copying. It returns a *CorruptError unless b
// is exactly the encoding that Parse produces for the text inside b. Check never panics, and its
// allocations are at most proportional to len(b).
//
// Each text has exactly one encoding, so encoding the text again and comparing the bytes is a
// complete check.
func Check(b []byte) (Doc, error) {
	p := parsers.Get().(*Parser)
	defer parsers.Put(p)
	return p.Check(b)
}

// Check is like the function Check but uses the scratch memory of p.
func (p *Parser) Check(b []byte) (Doc, error) {
	text, err := extractText(b)
	if err != nil {
		return nil, err
	}
	out, err := p.Append(p.out[:0], text)
	if err != nil {
		return nil, &CorruptError{Off: len(b) - len(text), Msg: "the stored text is not valid JSON: " + err.Error()}
	}
	if cap(out) <= scratchBytesMax {
		p.out = out
	}
	if !bytes.Equal(out, b) {
		return nil, &CorruptError{Off: firstDifference(out, b), Msg: "the stored bytes do not match the encoding of the text"}
	}
	return Doc(b), nil
}

// extractText validates the header of b and returns the JSON text inside b.
func extractText(b []byte) ([]byte, error) {
	if len(b) < headerFixedBytes+widthMin {
		return nil, &CorruptError{Off: len(b), Msg: "truncated header"}
	}
	if b[0] != formatMagic {
		return nil, &CorruptError{Off: 0, Msg: "invalid document header"}
	}
	if b[1] > widthMax-widthMin {
		return nil, &CorruptError{Off: 1, Msg: "invalid offset width"}
	}
	d := Doc(b)
	start := d.textOff()
	if start > len(b) {
		return nil, &CorruptError{Off: len(b), Msg: "truncated header"}
	}
	if d.textBytes() > len(b)-start {
		return nil, &CorruptError{Off: headerFixedBytes, Msg: "text length exceeds the size of the data"}
	}
	return b[start : start+d.textBytes()], nil
}

func firstDifference(a, b []byte) int {
	n := min(len(a), len(b))
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}
