package web

import (
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// NilIfEmpty returns a pointer to text, or nil if text is empty, so that an empty string is encoded
// as JSON null.
func NilIfEmpty(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// NilIfZero returns a pointer to at in UTC, or nil if at is zero, so that the zero time is encoded
// as JSON null.
func NilIfZero(at time.Time) *time.Time {
	if at.IsZero() {
		return nil
	}
	at = at.UTC()
	return &at
}

// Milliseconds returns d as a fractional number of milliseconds.
func Milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// TimeField appends prefix, which is literal JSON such as `,"Start":`, and t. It appends null for
// the zero time and the Unix epoch.
func (r *Response) TimeField(prefix string, t time.Time) {
	r.Str(prefix)
	if t.IsZero() || t.Unix() == 0 {
		r.Str(`null`)
		return
	}
	r.Str(`"`)
	r.Buf = timestamp.Append(r.Buf, t)
	r.Str(`"`)
}

// Comma appends the comma before element i of a list, unless i is 0.
func (r *Response) Comma(i int) {
	if i > 0 {
		r.Str(`,`)
	}
}

// JSON appends the JSON encoding of value.
func (r *Request) JSON(value any) error {
	marshal := json.Marshal
	if r.FromOfficialClient() {
		marshal = MarshalOfficial
	}
	text, err := marshal(value)
	if err != nil {
		return err
	}
	r.Raw(text)
	return nil
}

// RawOrNull appends text, or null if text is nil.
func (r *Response) RawOrNull(text []byte) {
	if text == nil {
		r.Str(`null`)
		return
	}
	r.Raw(text)
}

// Warnings appends a comma and the property "Warnings" to the JSON object that is being written. It
// appends nothing if list is empty.
func (r *Response) Warnings(list []string) {
	if len(list) == 0 {
		return
	}
	prefix := `,"Warnings":[`
	for _, text := range list {
		r.Str(prefix)
		r.Quote(text)
		prefix = `,`
	}
	r.Str(`]`)
}

// appendQuoted appends s as a JSON string.
func appendQuoted(dst []byte, s string) []byte { return jsondoc.AppendString(dst, s) }

// IntField appends prefix, which is literal JSON such as `,"Count":`, and n.
func (r *Response) IntField(prefix string, n int64) {
	r.Str(prefix)
	r.Int(n)
}
