package web

import (
	"bytes"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// MarshalOfficial is like json.Marshal, but writes two types as the official clients need them. A
// time has seven fractional digits, because the .NET client fails on more. A float64 always has a
// fraction or an exponent, because the PHP client does not take an integer for it.
//
// Other callers keep the nanoseconds, with which they can name a restore point exactly.
func MarshalOfficial(value any) ([]byte, error) { return jsonv2.Marshal(value, officialOptions()) }

var officialOptions = sync.OnceValue(func() jsonv2.Options {
	times := jsonv2.MarshalFunc(func(t time.Time) ([]byte, error) {
		return append(timestamp.Append([]byte{'"'}, t), '"'), nil
	})
	floats := jsonv2.MarshalFunc(func(f float64) ([]byte, error) {
		text, err := json.Marshal(f)
		if !bytes.ContainsAny(text, ".e") {
			text = append(text, ".0"...)
		}
		return text, err
	})
	numbers := jsonv2.MarshalFunc(func(n json.Number) ([]byte, error) { return json.Marshal(n) })
	common := jsonv2.JoinMarshalers(times, numbers)
	// Untyped values usually come from json.Unmarshal, which decodes integers as float64 too.
	untyped := jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.WithMarshalers(common))
	objects := jsonv2.MarshalFunc(func(m map[string]any) ([]byte, error) { return jsonv2.Marshal(m, untyped) })
	arrays := jsonv2.MarshalFunc(func(list []any) ([]byte, error) { return jsonv2.Marshal(list, untyped) })
	return jsonv2.JoinOptions(untyped, jsonv2.WithMarshalers(jsonv2.JoinMarshalers(common, floats, objects, arrays)))
})
