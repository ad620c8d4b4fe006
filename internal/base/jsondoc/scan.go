package jsondoc

// scan makes one pass over the text, canonicalizing p.buf and building p.index.
//
// It is a state machine with one label for each state: before a value, after a value, before an
// array element, and before a field name. i is the offset of the next byte in the input. The test
// buf[i] <= ' ' is only a quick filter that avoids most calls to skipSpace, which does the exact
// test for white space.
func (p *Parser) scan() error {
	buf := p.buf
	i := 0
	inObject := false // the innermost open frame is an object

value:
	switch c := buf[i]; c {
	case '"':
		end, err := p.scanString(i)
		if err != nil {
			return err
		}
		i = end
	case '{', '[':
		if p.depth == DepthMax {
			return p.depthError(i)
		}
		k := i + 1
		if buf[k] <= ' ' {
			k = p.skipSpace(k)
		}
		if buf[k] == c+2 { // empty, so it has no table (']' is '['+2, and '}' is '{'+2)
			i = k + 1
			break
		}
		inObject = c == '{'
		p.open(inObject)
		i = k
		if inObject {
			goto field
		}
		goto element
	case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
		end, err := p.scanNumber(i)
		if err != nil {
			return err
		}
		i = end
	case 't':
		if le32(buf[i:]) != litTrue {
			return p.unexpected(i, expectValue)
		}
		i += 4
	case 'f':
		if le32(buf[i+1:]) != litAlse {
			return p.unexpected(i, expectValue)
		}
		i += 5
	case 'n':
		if le32(buf[i:]) != litNull {
			return p.unexpected(i, expectValue)
		}
		i += 4
	case ' ', '\t', '\n', '\r':
		// This is white space before the root value. Inside an array or object, white space has
		// been skipped before the jump to this state.
		i = p.skipSpace(i)
		goto value
	default:
		return p.unexpected(i, expectValue)
	}

afterValue:
	if p.depth == 0 {
		if i = p.skipSpace(i); i < p.inputBytes {
			return p.unexpected(i, expectEnd)
		}
		p.compactTo(i)
		return nil
	}
	if buf[i] <= ' ' {
		i = p.skipSpace(i)
	}
	switch buf[i] {
	case ',':
		i++
		if buf[i] <= ' ' {
			i = p.skipSpace(i)
		}
		if inObject {
			goto field
		}
		goto element
	case '}':
		if !inObject {
			return p.unexpected(i, expectCommaOrBracket)
		}
	case ']':
		if inObject {
			return p.unexpected(i, expectCommaOrBrace)
		}
	default:
		if inObject {
			return p.unexpected(i, expectCommaOrBrace)
		}
		return p.unexpected(i, expectCommaOrBracket)
	}
	if err := p.close(i); err != nil {
		return err
	}
	inObject = p.depth > 0 && p.frames[p.depth].object
	i++
	goto afterValue

element:
	p.push(uint32(i - p.gap))
	goto value

field:
	{
		if buf[i] != '"' {
			return p.unexpected(i, expectName)
		}
		end, err := p.scanName(i)
		if err != nil {
			return err
		}
		i = end
	}
	if buf[i] <= ' ' {
		i = p.skipSpace(i)
	}
	if buf[i] != ':' {
		return p.unexpected(i, expectColon)
	}
	i++
	if buf[i] <= ' ' {
		i = p.skipSpace(i)
	}
	goto value
}

// The JSON literals as little-endian words. litAlse is "false" without its first letter.
const (
	litTrue = 't' | 'r'<<8 | 'u'<<16 | 'e'<<24
	litAlse = 'a' | 'l'<<8 | 's'<<16 | 'e'<<24
	litNull = 'n' | 'u'<<8 | 'l'<<16 | 'l'<<24
)

// open pushes a frame for a non-empty array or object.
func (p *Parser) open(object bool) {
	p.depth++
	p.frames[p.depth] = frame{base: int32(p.top), object: object}
}

// push records an entry of the innermost frame. start is its offset in the canonical text.
func (p *Parser) push(start uint32) {
	if p.top == len(p.slots) {
		p.growSlots()
	}
	p.slots[p.top] = start
	p.top++
}

// skipSpace drops the white space at offset i from the canonical text, and returns the offset after
// it.
func (p *Parser) skipSpace(i int) int {
	k := i
	for isSpace(p.buf[k]) {
		k++
	}
	if k > i {
		p.drop(i, k)
	}
	return k
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }
