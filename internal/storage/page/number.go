package page

import (
	"strconv"
)

// No is a page number: the page's offset in the data file divided by SizeBytes.
//
// Page zero never holds data, so zero also means "no page".
type No uint64

// String returns the number in decimal.
func (n No) String() string { return strconv.FormatUint(uint64(n), 10) }

// RunLenForValue returns the number of pages that an overflow run needs for a value of valueBytes
// bytes, which is between 0 and OverflowBytesMax.
func RunLenForValue(valueBytes int) int {
	return (HeaderBytes + valueBytes + SizeBytes - 1) / SizeBytes
}

// RunLen returns the number of pages in the page or run that starts with p. Only an overflow run
// has more than one.
func RunLen(p []byte) int {
	if KindOf(p) != Overflow {
		return 1
	}
	return RunLenForValue(OverflowBytes(p))
}
