package queryapi

import (
	"strconv"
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
	if !present || v.IsNull() {
		return executor.WaitDefault, nil
	}
	text := string(v.Raw())
	if v.Kind() == jsondoc.String {
		text = v.Str()
	}
	timeout, err := parseTimeout(name, text)
	if err != nil {
		return 0, web.FieldError(name, v, timeoutForms)
	}
	return timeout, nil
}

const (
	timeoutForms = "milliseconds or a time span such as 00:00:15"
	// infiniteTimeSpan is .NET's Timeout.InfiniteTimeSpan, minus one millisecond.
	infiniteTimeSpan = "-00:00:00.0010000"
)

// parseTimeout parses a timeout: milliseconds, or a time span such as 00:00:15. Clients send huge
// values to mean "forever", so a timeout above executor.WaitMax is shortened rather than rejected.
func parseTimeout(name, text string) (time.Duration, error) {
	if text == infiniteTimeSpan {
		return executor.WaitMax, nil
	}
	if millis, err := strconv.ParseFloat(text, 64); err == nil && millis >= 0 {
		return time.Duration(min(millis*float64(time.Millisecond), float64(executor.WaitMax))), nil
	}
	if span, ok := timespan.Parse(text); ok {
		return min(span, executor.WaitMax), nil
	}
	return 0, &web.InvalidError{What: "parameter " + name, Value: text, Want: timeoutForms}
}
