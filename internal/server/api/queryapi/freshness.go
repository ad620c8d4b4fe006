package queryapi

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// readFreshness reads the properties WaitForNonStaleResults and WaitForNonStaleResultsTimeout. The
// timeout is a number of milliseconds or a time span such as 00:00:15.
func readFreshness(body jsondoc.Value) (f executor.Freshness, err error) {
	if f.Wait, err = web.BoolField(body, "WaitForNonStaleResults"); err != nil {
		return f, err
	}
	const name = "WaitForNonStaleResultsTimeout"
	v, ok := body.Field(name)
	f.Timeout, err = timeoutFromJSON(name, v, ok)
	return f, err
}

// timeoutFromJSON converts the JSON value of a timeout: milliseconds or a time span. It returns
// executor.WaitDefault if the value is absent or null.
func timeoutFromJSON(name string, v jsondoc.Value, present bool) (time.Duration, error) {
	switch n, isInt := v.Int64(); {
	case !present || v.IsNull():
		return executor.WaitDefault, nil
	case isInt && n >= 0 && n <= int64(executor.WaitMax/time.Millisecond):
		return time.Duration(n) * time.Millisecond, nil
	case v.Kind() == jsondoc.String:
		if span, ok := timespan.Parse(v.Str()); ok && span <= executor.WaitMax {
			return span, nil
		}
	}
	return 0, web.FieldError(name, v, "milliseconds or a time span such as 00:00:15, up to one day")
}

// parseTimeout parses a timeout in a URL parameter: milliseconds, or a time span such as 00:00:15.
func parseTimeout(name, text string) (time.Duration, error) {
	if n, err := time.ParseDuration(text + "ms"); err == nil && n >= 0 && n <= executor.WaitMax {
		return n, nil
	}
	if span, ok := timespan.Parse(text); ok && span <= executor.WaitMax {
		return span, nil
	}
	return 0, &web.InvalidError{What: "parameter " + name, Value: text, Want: "milliseconds or a time span such as 00:00:15, up to one day"}
}
