package dump

import (
	"bytes"
	"errors"
	"strconv"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// This file contains helpers for formatting messages.

// quote returns s in quotes, shortened to fit into a message.
func quote(s string) string {
	const shown = 64
	if len(s) > shown {
		end := shown
		for end > shown-utf8.UTFMax && !utf8.RuneStart(s[end]) {
			end--
		}
		return strconv.Quote(s[:end]) + "…"
	}
	return strconv.Quote(s)
}

// errorReason returns the message of err without any position relative to the item, because the
// caller reports the position in the file.
func errorReason(err error) string {
	if e, ok := errors.AsType[*jsondoc.SyntaxError](err); ok {
		return withHint(e.Msg, e.Hint)
	}
	return err.Error()
}

// withArticle returns the name of a JSON kind with its indefinite article.
func withArticle(k jsondoc.Kind) string {
	switch k {
	case jsondoc.Null:
		return "null"
	case jsondoc.Array, jsondoc.Object:
		return "an " + k.String()
	default:
		return "a " + k.String()
	}
}

func hasPrefix(b, prefix []byte) bool { return bytes.HasPrefix(b, prefix) }
