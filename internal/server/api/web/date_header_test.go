package web

import (
	"net/http"
	"testing"
	"time"
)

func TestDateHeader_ChangesEachSecond(t *testing.T) {
	start := time.Unix(1e9, 0).In(time.FixedZone("", 3600))
	for _, seconds := range []time.Duration{0, 0, 1, -1} {
		want := start.Add(seconds * time.Second)
		if got, err := http.ParseTime(dateHeader(want)[0]); err != nil || !got.Equal(want) {
			t.Errorf("got %v, %v, want %v", got, err, want)
		}
	}
}
