package linq

import (
	"strconv"

	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// formattedNumber adapts a number to dotnet.Number.
type formattedNumber struct{ v value }

func (n formattedNumber) String() string { return string(appendNumber(nil, n.v)) }

// Fixed rounds halves away from zero, except that a value of kind double is rounded as
// strconv.FormatFloat does.
func (n formattedNumber) Fixed(shift, places int) string {
	v := multiply(n.v, intValue(powersOfTen[shift]))
	if v.kind == double {
		return strconv.FormatFloat(v.float(), 'f', places, 64)
	}
	return string(appendNumber(nil, roundToPlaces(v, places, dec.AwayFromZero)))
}
