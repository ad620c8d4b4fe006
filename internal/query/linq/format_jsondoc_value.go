package linq

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// Format formats v with a .NET layout, such as yyyy-MM-dd for date strings, or 000.00 or F2 for
// numbers. An empty layout selects the default format. It returns false if the layout is not valid
// for v.
func Format(v jsondoc.Value, layout string) (string, bool) { return format(fromJSON(v), layout) }
