package linq

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// Format formats v with a .NET layout, such as yyyy-MM-dd for date strings, or 000.00 or F2 for
// numbers. An empty layout selects the default format. It returns false if the layout is not valid
// for v.
func Format(v jsondoc.Value, layout string) (string, bool) { return format(fromJSON(v), layout, nil) }

// ToString is like Format, but takes the name of a culture, and formats a date as .NET does even without
// a layout. If cultureName is empty, layout may be that name instead.
func ToString(v jsondoc.Value, layout, cultureName string) (string, error) {
	if cultureName == "" && dotnet.IsCultureName(layout) {
		layout, cultureName = "", layout
	}
	culture, err := dotnet.FindCulture(cultureName)
	if err != nil {
		return "", err
	}
	s, ok := format(fromJSON(v), layout, culture)
	if !ok {
		return "", fmt.Errorf("the format %.40q is not known", layout)
	}
	return s, nil
}

// SubtractTimes returns a - b for two dates or time spans, or for a date and a time span, in the notation
// of documents.
func SubtractTimes(a, b string) (string, bool) {
	var r run
	difference, ok := r.subtractTimes(0, textValue(a), textValue(b))
	return formatOrEmpty(difference, ""), ok && r.err == nil
}
