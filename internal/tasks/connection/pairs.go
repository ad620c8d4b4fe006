package connection

import (
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Pair is one key=value pair of a connection string in ADO.NET syntax.
type Pair struct {
	Key   string // as written, without surrounding whitespace
	Value string // without its quotes

	from, to int // byte range of the value in the text, including its quotes
}

// Name returns the key in lower case, without whitespace, "_" and "-". Providers treat "User ID"
// and "userid" as the same key.
func (p Pair) Name() string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '_' || r == '-' {
			return -1
		}
		return unicode15.ToLowerRune(r)
	}, p.Key)
}

// Pairs parses text such as `Host=db; Password='a;b'`, and returns the pairs in order. If a key
// occurs twice, the later pair takes precedence. A value may be enclosed in single or double
// quotes; inside them, that quote character is doubled. The error is of kind fault.Invalid, gives a
// position, and never quotes the text.
func Pairs(text string) (pairs []Pair, err error) {
	for pos := 0; ; {
		if pos = skipChars(text, pos, whitespace+";"); pos == len(text) {
			return pairs, nil
		}
		n := strings.IndexAny(text[pos:], "=;")
		if n <= 0 || text[pos+n] == ';' {
			return nil, Invalidf("ConnectionString has no key=value at byte %d: write it like "+
				"Host=db;Database=dw, with quotes around a value that has a semicolon",
				pos+1)
		}
		p := Pair{Key: strings.TrimSpace(text[pos : pos+n]), from: skipChars(text, pos+n+1, whitespace)}
		if err := p.readValue(text); err != nil {
			return nil, err
		}
		pairs, pos = append(pairs, p), p.to
	}
}

const whitespace = " \t\r\n"

func skipChars(text string, pos int, chars string) int {
	return len(text) - len(strings.TrimLeft(text[pos:], chars))
}

// readValue reads the value that starts at p.from in text, and sets p.Value and p.to.
func (p *Pair) readValue(text string) error {
	rest := text[p.from:]
	if rest == "" || rest[0] != '"' && rest[0] != '\'' {
		value, _, _ := strings.Cut(rest, ";")
		p.Value = strings.TrimRight(value, whitespace)
		p.to = p.from + len(p.Value)
		return nil
	}
	quote := rest[:1]
	for p.to = p.from + 1; ; p.to++ {
		n := strings.Index(text[p.to:], quote)
		if n < 0 {
			return Invalidf("ConnectionString has a quote at byte %d that is not closed: double a quote inside a value", p.from+1)
		}
		if p.to += n + 1; !strings.HasPrefix(text[p.to:], quote) {
			break
		}
	}
	p.Value = strings.ReplaceAll(text[p.from+1:p.to-1], quote+quote, quote)
	if next := skipChars(text, p.to, whitespace); next < len(text) && text[next] != ';' {
		return Invalidf("ConnectionString needs a semicolon at byte %d, after the closing quote: double a quote inside a value", next+1)
	}
	return nil
}

// Quote quotes a value, if necessary, for use in a connection string in ADO.NET syntax.
func Quote(value string) string {
	if strings.ContainsAny(value, `;'"`) || strings.Trim(value, whitespace) != value {
		return `"` + strings.ReplaceAll(value, `"`, `""`) + `"`
	}
	return value
}

// Lookup returns the value of the last pair that matches one of the names, which must be normalized
// as by Pair.Name.
func Lookup(pairs []Pair, names ...string) (value string) {
	for _, p := range pairs {
		for _, name := range names {
			if p.Name() == name {
				value = p.Value
			}
		}
	}
	return value
}
