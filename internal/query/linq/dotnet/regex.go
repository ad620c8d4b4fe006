package dotnet

import (
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// unicodeClasses gives the character classes that cover all scripts in .NET, but only ASCII in Go.
var unicodeClasses = map[byte]string{'w': `\p{L}\p{Mn}\p{Nd}\p{Pc}`, 'd': `\p{Nd}`, 's': `\s\v\x{85}\p{Z}`}

// CompileRegex compiles a .NET pattern.
func CompileRegex(pattern string) (*regexp.Regexp, error) {
	var b strings.Builder
	inClass := false
	for i := 0; i < len(pattern); i++ {
		if c := pattern[i]; c != '\\' || i+1 == len(pattern) {
			inClass = c == '[' || inClass && c != ']'
			b.WriteByte(c)
			continue
		}
		i++
		class, negated := unicodeClasses[pattern[i]|0x20], pattern[i] < 'a'
		switch {
		case class == "" || inClass && negated:
			b.WriteString(pattern[i-1 : i+1])
		case inClass:
			b.WriteString(class)
		case negated:
			b.WriteString("[^" + class + "]")
		default:
			b.WriteString("[" + class + "]")
		}
	}
	return unicode15.CompileRegexp(b.String())
}
