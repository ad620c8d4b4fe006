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
func freshnessMember(body jsondoc.Value) (f executor.Freshness, err error) {
	if f.Wanted, err = web.BoolField(body, "WaitForNonStaleResults"); err != nil {
		return f, err
	}
	const name = "WaitForNonStaleResultsTimeout"
	v, ok := body.Field(name)
	f.Most, err = spanOf(name, v, ok)
	return f, err
}

// timeoutFromJSON converts the JSON value of a timeout: milliseconds or a time span. It returns
// executor.WaitDefault if the value is absent or null.
func spanOf(name string, v jsondoc.Value, sent bool) (time.Duration, error) {
	switch n, whole := v.Int64(); {
	case !sent || v.IsNull():
		return executor.WaitDefault, nil
	case whole && n >= 0 && n <= int64(executor.WaitMax/time.Millisecond):
		return time.Duration(n) * time.Millisecond, nil
	case v.Kind() == jsondoc.String:
		if span, _ := timespan.Parse(v.Str()); span > 0 && span <= executor.WaitMax {
			return span, nil
		}
	}
	return 0, web.FieldError(name, v, "milliseconds or a time span such as 00:00:15, up to one day")
}

// parseTimeout parses a timeout in a URL parameter: milliseconds, or a time span such as 00:00:15.
func spanText(name, text string) (time.Duration, error) {
	if n, err := time.ParseDuration(text + "ms"); err == nil && n >= 0 && n <= executor.WaitMax {
		return n, nil
	}
	if span, _ := timespan.Parse(text); span > 0 && span <= executor.WaitMax {
		return span, nil
	}
	return 0, &web.InvalidError{What: "parameter " + name, Value: text, Want: "milliseconds or a time span such as 00:00:15, up to one day"}
}
