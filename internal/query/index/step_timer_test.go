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
	setClock := func(us time.Duration) { now = start.Add(us * time.Microsecond) }
	timer := stepTimer{now: func() time.Time { return now }, last: start, readStart: start}
	setClock(50)
	timer.documentRead()
	setClock(60)
	timer.readStart = now
	setClock(62)
	timer.documentRead()
	for range 8 {
		timer.documentRead()
	}
	setClock(200)
	timer.lap(StepMap)
	if read, mapped := timer.steps[StepRead], timer.steps[StepMap]; read != 68*time.Microsecond || mapped != 132*time.Microsecond {
		t.Errorf("reading took %v, want 50µs and nine times 2µs; mapping took %v, want the rest of 200µs", read, mapped)
	}
}
