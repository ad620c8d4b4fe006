package page

import (
	"strconv"
)

// No is the number of a page: its offset in the data file divided by SizeBytes.
//
// Zero is never the number of a page that holds data, so it stands for "no page".
type No uint64

// String returns the number in decimal.
func (n No) String() string { return strconv.FormatUint(uint64(n), 10) }

// RunPages returns how many pages an overflow run needs for a value of n bytes; n is 0..OverflowBytesMax.
func RunPages(n int) int { return (HeaderBytes + n + SizeBytes - 1) / SizeBytes }

// RunLen returns how many pages belong to the page or run that starts with p: more than one only for overflow runs.
func RunLen(p []byte) int {
	if KindOf(p) != Overflow {
		return 1
	}
	return RunPages(OverflowBytes(p))
}
