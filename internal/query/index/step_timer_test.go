package index

import (
	"testing"
	"time"
)

// The first read includes a seek. Extrapolating it to the other reads would attribute all the time
// of a small batch to reading.
func TestStepTimer_DoesNotExtrapolateFirstRead(t *testing.T) {
	start := time.Unix(1, 0)
	now := start
	at := func(us time.Duration) { now = start.Add(us * time.Microsecond) }
	m := stepTimer{now: func() time.Time { return now }, last: start, readStart: start}
	at(50)
	m.documentRead()
	at(60)
	m.readStart = now
	at(62)
	m.documentRead()
	for range 8 {
		m.documentRead()
	}
	at(200)
	m.lap(StepMap)
	if read, mapped := m.steps[StepRead], m.steps[StepMap]; read != 68*time.Microsecond || mapped != 132*time.Microsecond {
		t.Errorf("reading took %v, want 50µs and nine times 2µs; mapping took %v, want the rest of 200µs", read, mapped)
	}
}
