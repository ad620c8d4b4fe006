package index

import (
	"testing"
	"time"
)

// The first read includes a seek. Extrapolating it to the other reads would attribute all the time
// of a small batch to reading.
func TestMeter_FirstReadingStandsForItself(t *testing.T) {
	begun := time.Unix(1, 0)
	now := begun
	at := func(us time.Duration) { now = begun.Add(us * time.Microsecond) }
	m := meter{now: func() time.Time { return now }, last: begun, reading: begun}
	at(50)
	m.read()
	at(60)
	m.reading = now
	at(62)
	m.read()
	for range 8 {
		m.read()
	}
	at(200)
	m.lap(StepMap)
	if read, mapped := m.steps[StepRead], m.steps[StepMap]; read != 68*time.Microsecond || mapped != 132*time.Microsecond {
		t.Errorf("reading took %v, want 50µs and nine times 2µs; mapping took %v, want the rest of 200µs", read, mapped)
	}
}
