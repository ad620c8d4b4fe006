package web

import (
	"encoding/json"
	"testing"
	"time"
)

func TestMarshalOfficial_DistinguishesTypes(t *testing.T) {
	got, err := MarshalOfficial(struct {
		At      *time.Time
		Never   time.Time `json:",omitzero"`
		Rate    float64
		Wait    time.Duration
		List    []int
		Raw     json.RawMessage
		Decoded any
	}{At: new(time.Unix(0, 123456789)), Rate: 7, Raw: []byte("1.50"), Decoded: map[string]any{"a": 1.0, "b": json.Number("2")}})
	const want = `{"At":"1970-01-01T00:00:00.1234567Z","Rate":7.0,"Wait":0,"List":null,"Raw":1.50,"Decoded":{"a":1,"b":2}}`
	if string(got) != want {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}
