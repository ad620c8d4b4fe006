package replica

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// DirName returns the name of the directory that holds the database called name. Names that differ
// only in case map to the same directory.
//
// The result consists of lower-case letters, digits, "_", "-" and ".", and never starts with ".".
// Every other byte is escaped as "%" with two hexadecimal digits, so the result means the same on
// every file system and cannot escape its parent directory. A long result is truncated, and ends in
// "~" and a prefix of the name's SHA-256 hash.
func DirName(name string) string {
	const hexDigits = "0123456789abcdef"
	key := state.Key(name)
	var b strings.Builder
	for i := range len(key) {
		c := key[i]
		switch {
		case c >= 'a' && c <= 'z', c >= '0' && c <= '9', c == '_', c == '-', c == '.' && i > 0:
			b.WriteByte(c)
		default:
			b.WriteByte('%')
			b.WriteByte(hexDigits[c>>4])
			b.WriteByte(hexDigits[c&15])
		}
	}
	if b.Len() <= dirNameBytesMax {
		return b.String()
	}
	sum := sha256.Sum256([]byte(key))
	return b.String()[:dirNameBytesMax] + "~" + hex.EncodeToString(sum[:8])
}
