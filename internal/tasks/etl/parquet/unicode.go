package parquet

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

var errSurrogate = errors.New("the text has half of a surrogate pair, which is not valid Unicode: " +
	"check where the script cuts it, or use .toWellFormed()")

// checkUnicode rejects a row with text that has no UTF-8 form. Readers refuse a whole file for one
// such string.
func (t *table) checkUnicode(folder string, r row) error {
	switch {
	case !utf8.ValidString(r.change.ID):
		return errors.New("the document ID is not valid Unicode")
	case !utf8.ValidString(folder):
		return fmt.Errorf("folder %.100q: %w", folder, errSurrogate)
	case r.Body == nil:
		return nil
	}
	for name, value := range r.Body.Root().Fields() {
		if !t.isReserved(name) && (!utf8.ValidString(name) || hasUnpairedSurrogate(value.Raw())) {
			return fmt.Errorf("column %.100q: %w", name, errSurrogate)
		}
	}
	return nil
}

// hasUnpairedSurrogate reports whether the text of a jsondoc.Value has an unpaired surrogate at any
// depth. Package jsondoc stores a pair as UTF-8, so every escaped surrogate is unpaired.
func hasUnpairedSurrogate(text []byte) bool {
	for {
		_, escape, found := bytes.Cut(text, []byte(`\`))
		if !found {
			return false
		}
		if escape[0] == 'u' {
			if code, _ := strconv.ParseUint(string(escape[1:5]), 16, 16); utf16.IsSurrogate(rune(code)) {
				return true
			}
		}
		text = escape[1:]
	}
}
