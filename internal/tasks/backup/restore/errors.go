package restore

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Invalidf returns an error of kind fault.Invalid.
func Invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}

// joinNames joins up to listedNamesMax names for an error message.
func joinNames(names []string) string {
	text := strings.Join(names[:min(len(names), listedNamesMax)], ", ")
	if more := len(names) - listedNamesMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
