package connection

import (
	"cmp"
	"encoding/base64"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/redact"
)

// shortSecretBytesMax is the length up to which a secret is masked only where it is a whole word.
// Otherwise a password such as "a" would make messages unreadable.
const shortSecretBytesMax = 5

// Redact returns err with the secrets of c masked in its text. All driver errors must pass through
// it. errors.Is and errors.As still find the wrapped errors, whose own text is not redacted.
func (c String) Redact(err error) error {
	if err == nil {
		return nil
	}
	if text := c.RedactText(err.Error()); text != err.Error() {
		return &redactedError{text: text, cause: err}
	}
	return err
}

type redactedError struct {
	text  string
	cause error
}

func (e *redactedError) Error() string { return e.text }

func (e *redactedError) Unwrap() error { return e.cause }

// RedactText returns text with the secrets of c masked.
func (c String) RedactText(text string) string {
	for _, secret := range c.secretEncodings() {
		if len(secret) > shortSecretBytesMax {
			text = strings.ReplaceAll(text, secret, redact.Mask)
		} else {
			text = maskWord(text, secret)
		}
	}
	return text
}

// secretEncodings returns each secret in all forms in which a library or server may echo it,
// longest first. The forms are the secret as written, without its ADO.NET quotes, and URL-decoded;
// each of these escaped for a URL or a Go string; and the base64 credentials in an Elasticsearch
// Authorization header.
func (c String) secretEncodings() (list []string) {
	_, secrets := c.Split()
	for _, raw := range secrets {
		plain := []string{raw}
		if pairs, err := Pairs("k=" + raw); err == nil && len(pairs) == 1 {
			plain = append(plain, pairs[0].Value)
		}
		if unescaped, err := url.PathUnescape(raw); err == nil {
			plain = append(plain, unescaped)
		}
		for _, s := range plain {
			quoted := strconv.Quote(s)
			list = append(list, s, url.QueryEscape(s), url.PathEscape(s), quoted[1:len(quoted)-1])
		}
	}
	if a := c.Authentication; a != nil && a.Basic != nil {
		list = append(list, base64.StdEncoding.EncodeToString([]byte(a.Basic.Username+":"+a.Basic.Password)))
	}
	if a := c.Authentication; a != nil && a.APIKey != nil {
		list = append(list, base64.StdEncoding.EncodeToString([]byte(a.APIKey.ID+":"+a.APIKey.Key)))
	}
	slices.SortFunc(list, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b)) })
	return slices.DeleteFunc(slices.Compact(list), func(s string) bool { return s == "" })
}

// maskWord masks each occurrence of word in text that is not adjacent to a letter or digit.
func maskWord(text, word string) string {
	isWordRune := func(r rune, _ int) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	var out strings.Builder
	for pos := 0; ; {
		n := strings.Index(text[pos:], word)
		if n < 0 {
			return out.String() + text[pos:]
		}
		from, to := pos+n, pos+n+len(word)
		if isWordRune(utf8.DecodeLastRuneInString(text[:from])) || isWordRune(utf8.DecodeRuneInString(text[to:])) {
			out.WriteString(text[pos:to])
		} else {
			out.WriteString(text[pos:from] + redact.Mask)
		}
		pos = to
	}
}
