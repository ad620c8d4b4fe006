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
