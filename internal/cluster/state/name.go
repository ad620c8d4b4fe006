package state

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// ValidateName returns an *InvalidNameError unless name is a valid database name. Because the name
// is also used for a directory, it must have 1 to 128 printable characters, none of them \ / : * ?
// " < > |. It must not start or end with a space, end with a dot, or be a reserved device name on
// Windows, with or without an extension.
func ValidateName(name string) error {
	invalid := func(reason string) error { return &InvalidNameError{Name: name, Reason: reason} }
	switch {
	case name == "":
		return invalid("is empty")
	case !utf8.ValidString(name):
		return invalid("is not valid UTF-8")
	case utf8.RuneCountInString(name) > nameRunesMax:
		return invalid(fmt.Sprintf("is longer than %d characters", nameRunesMax))
	case strings.HasSuffix(name, "."):
		return invalid("ends with a dot")
	case strings.TrimSpace(name) != name:
		return invalid("begins or ends with a space")
	case isReservedDeviceName(name):
		return invalid("is the name of a device on some systems")
	}
	for _, r := range name {
		if strings.ContainsRune(`\/:*?"<>|`, r) {
			return invalid(fmt.Sprintf("contains %q; none of \\ / : * ? \" < > | is allowed", r))
		}
		if !unicode.IsPrint(r) {
			return invalid(fmt.Sprintf("contains the unprintable character %U", r))
		}
	}
	return nil
}

// isReservedDeviceName reports whether the part of name before its first dot is a reserved device
// name: CON, PRN, AUX, NUL, COM0 to COM9, or LPT0 to LPT9.
func isReservedDeviceName(name string) bool {
	base, _, _ := strings.Cut(unicode15.ToUpper(name), ".")
	base = strings.TrimRight(base, " ")
	switch base {
	case "CON", "PRN", "AUX", "NUL":
		return true
	}
	return len(base) == 4 && (base[:3] == "COM" || base[:3] == "LPT") && base[3] >= '0' && base[3] <= '9'
}

// Key returns the lookup key of a case-insensitive name, such as the name of a database or an
// index. Names that differ only in case have the same key. It does not allocate if name is already
// in lower case.
func Key(name string) string { return unicode15.ToLower(name) }

// validTag reports whether tag is a valid node tag: 1 to 4 upper-case letters.
func validTag(tag string) bool {
	for i := range len(tag) {
		if tag[i] < 'A' || tag[i] > 'Z' {
			return false
		}
	}
	return len(tag) > 0 && len(tag) <= tagBytesMax
}

// RaftID returns the Raft ID of a node whose Node.RaftID is 0: its tag read as a number in
// bijective base 26, so that A is 1, Z is 26 and AA is 27. These numbers also define the order in
// which tags are assigned.
func RaftID(tag string) uint64 {
	id := uint64(0)
	for i := range len(tag) {
		id = id*26 + uint64(tag[i]-'A'+1)
	}
	return id
}
