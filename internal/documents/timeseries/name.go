package timeseries

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// rollupSeparator separates the name of a series from the name of the policy that rolled it up.
const rollupSeparator = "@"

// incrementalPrefix is the case-insensitive prefix of the names of incremental series.
const incrementalPrefix = "INC:"

// CheckWritable returns an error unless clients may write to a series of this name. They may write
// to a raw series, or to a name with a policy suffix, to store rollups that they have computed
// themselves. The errors are the same as for CheckName.
func CheckWritable(name string) error {
	raw, policy, ok := SplitRollup(name)
	if !ok {
		return CheckName(name)
	}
	if err := CheckName(raw); err != nil {
		return err
	}
	return CheckName(policy)
}

// CheckRollupEntries complements CheckWritable: it validates the entries that a client writes under
// the name of a rollup series. It returns an *InvalidError unless the number of values in each
// entry is a multiple of six (see rollupFields).
func CheckRollupEntries(entries []Entry) error {
	for _, e := range entries {
		if len(e.Values)%rollupFields != 0 {
			return invalidf("an entry of a rolled up series has %d values, expected six for each original one: first, last, min, max, sum and count",
				len(e.Values))
		}
	}
	return nil
}

// CheckName validates the name of a raw series or a policy. It rejects a name that is blank, longer
// than NameBytesMax, not UTF-8, or nothing but the prefix "INC:". It also rejects control
// characters and "@", which is reserved for rollups. The error is an *InvalidError or a
// *LimitError.
func CheckName(name string) error {
	switch {
	case strings.TrimSpace(name) == "":
		return invalidf("the name of a time series must not be empty")
	case len(name) > NameBytesMax:
		return &LimitError{What: "bytes in a time series name", Got: len(name), Max: NameBytesMax}
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return invalidf("the name of a time series must not contain unprintable characters: %q", name)
	case strings.Contains(name, rollupSeparator):
		return invalidf("the name of a time series cannot contain %q, which is reserved for rollups: %q", rollupSeparator, name)
	case len(name) == len(incrementalPrefix) && KindOf(name) == Incremental:
		return invalidf("an incremental time series needs a name after the prefix %q", name)
	}
	return nil
}

// FoldName returns the form in which series names are compared, which is case-insensitive.
func FoldName(name string) string { return unicode15.ToLower(name) }

// KindOf returns the kind of a series, as determined by its name. The rollup of an incremental
// series is plain.
func KindOf(name string) Kind {
	if len(name) >= len(incrementalPrefix) && strings.EqualFold(name[:len(incrementalPrefix)], incrementalPrefix) && !IsRollup(name) {
		return Incremental
	}
	return Plain
}

// IsRollup reports whether name is the name of a rollup series.
func IsRollup(name string) bool { return strings.Contains(name, rollupSeparator) }

// RollupName returns the name of the series into which policy rolls up the raw series name.
func RollupName(name, policy string) string { return name + rollupSeparator + policy }

// SplitRollup splits the name of a rollup series into its parts. ok is false for other names.
func SplitRollup(rollup string) (name, policy string, ok bool) {
	name, policy, ok = strings.Cut(rollup, rollupSeparator)
	return name, policy, ok && name != "" && policy != ""
}
