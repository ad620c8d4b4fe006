package script_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/query/script"
)

// slowHost blocks in each call for the given time, as a read from a stalled disk does.
type slowHost time.Duration

func (h slowHost) Call(context.Context, string, []script.Value) (script.Value, error) {
	<-time.After(time.Duration(h))
	return script.Value{}, nil
}

func TestRun_TimeLimitToleratesOneStall(t *testing.T) {
	const (
		limit = time.Second
		stall = 10 * limit
		short = limit / 100
		once  = `load("a"); for (let i = 0; i < 2000; i++) this.N = i`
		loop  = `for (;;) load("a")`
	)
	for _, c := range []struct {
		name, source string
		callTime     time.Duration
		urgent       bool
		wantOutcome  string
		wantTime     time.Duration
	}{
		{name: "one stall", source: once, callTime: stall, wantOutcome: "ok", wantTime: stall},
		{name: "one stall of an urgent run", source: once, callTime: stall, urgent: true, wantOutcome: "time", wantTime: stall},
		{name: "repeated stalls", source: loop, callTime: stall, wantOutcome: "time", wantTime: 2 * stall},
		{name: "no stall", source: loop, callTime: short, wantOutcome: "time", wantTime: limit},
		{name: "no stall of an urgent run", source: loop, callTime: short, urgent: true, wantOutcome: "time", wantTime: limit},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				in := script.Input{Host: slowHost(c.callTime), Urgent: c.urgent, Limits: script.Limits{Time: limit}}
				_, err := runPatch(t, newEngine(t, 1), c.source, in)
				if got := classifyOutcome(err); got != c.wantOutcome {
					t.Errorf("got the outcome %q (%v), want %q", got, err, c.wantOutcome)
				}
				if got := time.Since(start); got < c.wantTime || got > c.wantTime+3*short {
					t.Errorf("the run took %v, want %v", got, c.wantTime)
				}
			})
		})
	}
}

// stallingHost blocks for five seconds in each of its first calls.
type stallingHost struct{ stalls int }

func (h *stallingHost) Call(context.Context, string, []script.Value) (script.Value, error) {
	if h.stalls > 0 {
		h.stalls--
		<-time.After(5 * time.Second)
	}
	return script.Value{}, nil
}

func TestRunWithRetries_RepeatsOnlyTimeouts(t *testing.T) {
	// Each run of twoLoads times out if both of its calls stall.
	const twoLoads = `load("a"); load("b"); for (let i = 0; i < 2000; i++) this.N = i`
	for _, c := range []struct {
		name, source string
		stalls       int
		wantOutcome  string
		wantResets   int
	}{
		{name: "no timeout", source: twoLoads, wantOutcome: "ok"},
		{name: "one timeout", source: twoLoads, stalls: 2, wantOutcome: "ok", wantResets: 1},
		{name: "two timeouts", source: twoLoads, stalls: 4, wantOutcome: "ok", wantResets: 2},
		{name: "three timeouts", source: twoLoads, stalls: 6, wantOutcome: "time", wantResets: 2},
		{name: "another limit", source: `for (;;) {}`, wantOutcome: "steps"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				engine := newEngine(t, 1)
				program, err := engine.Compile(c.source, script.PatchBody)
				if err != nil {
					t.Fatal(err)
				}
				resets := 0
				in := script.Input{Host: &stallingHost{c.stalls}}
				_, err = engine.RunWithRetries(t.Context(), program, in, func() { resets++ })
				if got := classifyOutcome(err); got != c.wantOutcome || resets != c.wantResets {
					t.Errorf("got the outcome %q (%v) after %d resets, want %q after %d", got, err, resets, c.wantOutcome, c.wantResets)
				}
			})
		})
	}
}
