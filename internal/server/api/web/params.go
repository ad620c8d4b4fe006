package web

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// QueryParam is one decoded name and value of a query string.
type QueryParam struct {
	Name, Value string
}

// Params are the parameters of a request in the order in which they were sent, repeated names
// included.
type Params []QueryParam

// ParseParams decodes a query string, and accepts the irregular forms that clients send. The string
// may begin with "&", a name may lack "=", and ";" is an ordinary character rather than a
// separator. "+" means a space. An invalid percent sequence is kept, because some clients send
// values unescaped.
func ParseParams(raw string) Params {
	if raw == "" {
		return nil
	}
	out := make(Params, 0, strings.Count(raw, "&")+1)
	for raw != "" {
		var part string
		part, raw, _ = strings.Cut(raw, "&")
		if part == "" {
			continue
		}
		name, value, _ := strings.Cut(part, "=")
		out = append(out, QueryParam{Unescape(name), Unescape(value)})
	}
	return out
}

// Unescape decodes one name or value of a query string, as ParseParams does.
func Unescape(s string) string {
	if !strings.ContainsAny(s, "%+") {
		return s
	}
	decoded, err := url.QueryUnescape(s)
	if err != nil {
		return strings.ReplaceAll(s, "+", " ")
	}
	return decoded
}

// Get returns the first value of name, or "" if it is absent. Names are case-insensitive.
func (p Params) Get(name string) string {
	v, _ := p.lookup(name)
	return v
}

// lookup is like Get, but distinguishes an absent parameter from an empty parameter.
func (p Params) lookup(name string) (string, bool) {
	for _, q := range p {
		if strings.EqualFold(q.Name, name) {
			return q.Value, true
		}
	}
	return "", false
}

// All returns every value of name in the order sent.
func (p Params) All(name string) []string {
	var out []string
	for _, q := range p {
		if strings.EqualFold(q.Name, name) {
			out = append(out, q.Value)
		}
	}
	return out
}

// Has reports whether name was sent, with or without a value.
func (p Params) Has(name string) bool {
	_, ok := p.lookup(name)
	return ok
}

// TimeSpanParam reads a duration in the form [d.]hh:mm:ss[.fffffff]. It returns 0 if the parameter
// is absent or empty.
func (r *Request) TimeSpanParam(name string) (time.Duration, error) {
	text := r.Params.Get(name)
	span, ok := ParseOptionalSpan(text)
	if !ok {
		return 0, &InvalidError{What: "parameter " + name, Value: text, Want: "a time span such as 00:00:30"}
	}
	return span, nil
}

// ParseOptionalSpan is like timespan.Parse, but also reads an empty string and short forms such as
// "0" as zero.
func ParseOptionalSpan(text string) (time.Duration, bool) {
	span, ok := timespan.Parse(text)
	return span, ok || strings.Trim(text, "0:.") == ""
}

// RaftRequestID returns the ID that makes a repeated cluster command take effect only once.
func (r *Request) RaftRequestID() string { return r.Params.Get("raft-request-id") }

// pageSizeDefault is the page size of a list if the client specifies none.
const pageSizeDefault = 25

// PrefixQuery reads the parameters that select documents by ID prefix.
func (r *Request) PrefixQuery() docstore.PrefixQuery {
	return docstore.PrefixQuery{
		Prefix:     r.Params.Get("startsWith"),
		Matches:    r.Params.Get("matches"),
		Exclude:    r.Params.Get("exclude"),
		StartAfter: r.Params.Get("startAfter"),
	}
}

// Page reads the parameters "start" and "pageSize".
func (r *Request) Page() (start, size int, err error) {
	if start, err = r.IntParam("start", 0); err != nil {
		return 0, 0, err
	}
	size, err = r.IntParam("pageSize", pageSizeDefault)
	return start, size, err
}

// IntParam reads a non-negative integer. It returns fallback if the parameter is absent or empty.
func (r *Request) IntParam(name string, fallback int) (int, error) {
	text := r.Params.Get(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, &InvalidError{What: "parameter " + name, Value: text, Want: "a non-negative integer"}
	}
	return int(min(n, MaxInt)), nil
}

// BoolParam reads a boolean. It returns false if the parameter is absent or empty.
func (r *Request) BoolParam(name string) (bool, error) {
	text := r.Params.Get(name)
	switch {
	case text == "" || strings.EqualFold(text, "false"):
		return false, nil
	case strings.EqualFold(text, "true"):
		return true, nil
	}
	return false, &InvalidError{What: "parameter " + name, Value: text, Want: "true or false"}
}

// MaxInt is the largest int, as an int64.
const MaxInt = int64(^uint(0) >> 1)

// Int64Param reads an integer. It returns 0 if the parameter is absent or empty.
func (r *Request) Int64Param(name string) (int64, error) {
	text := r.Params.Get(name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, &InvalidError{What: "parameter " + name, Value: text, Want: "an integer"}
	}
	return n, nil
}
