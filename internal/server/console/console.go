package console

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Call is a request that a script makes to the HTTP API of its node.
type Call struct {
	Method   string
	Route    string // a path, which may contain {db}, and a query
	Database string
}

// API authorizes, audits and serves a call, and returns the response body.
type API func(ctx context.Context, call Call) ([]byte, error)

// Request is a script with its environment.
type Request struct {
	Script   string // the body of a function
	Database string // the script's variable database; may be empty
	API      API
	Now      func() time.Time
}

// RunError reports a script that failed after it had started.
type RunError struct {
	Cause  error
	Output []string // the lines that the script wrote before it failed
}

func (e *RunError) Error() string { return e.Cause.Error() }

func (e *RunError) Unwrap() error { return e.Cause }

// callScript is one line of JavaScript: a function that calls the script. It converts a thrown
// plain object to JSON, because the error message would otherwise be "[object Object]".
const callScript = "f => { try { return f() } catch (e) { throw e?.constructor === Object ? JSON.stringify(e) : e } }"

// Console runs one script at a time. The zero value is ready to use.
type Console struct {
	running atomic.Bool
}

// Run runs a script, or fails if another is running. A script is not a transaction: if it fails,
// the calls that it has made stay in effect.
func (c *Console) Run(ctx context.Context, r Request) (script.Result, error) {
	if !c.running.CompareAndSwap(false, true) {
		return script.Result{}, fault.Errorf(fault.Conflict, "another console script is running on this node: try again")
	}
	defer c.running.Store(false)

	// The script gets its own engine. In the server's engine, it would occupy a runtime that
	// patches need, or that an index needs while the script waits for that index.
	engine := script.New(script.Options{Now: r.Now})
	defer engine.Close()

	// Compile the script alone first, so that a syntax error refers only to its text.
	if _, err := engine.Compile(r.Script, script.Function); err != nil {
		return script.Result{}, err
	}
	program, err := engine.Compile(prelude(r.Database)+"return ("+callScript+")(() => {\n"+r.Script+"\n})", script.Function)
	if err != nil {
		return script.Result{}, err
	}

	// The deadline also ends a call that is waiting, which the engine cannot interrupt.
	ctx, cancel := context.WithTimeoutCause(ctx, durationMax,
		fault.Errorf(fault.Timeout, "script stopped: over the limit on time of %v", durationMax))
	defer cancel()
	result, err := engine.Run(ctx, program, script.Input{
		Host:   &host{api: r.API},
		Limits: script.Limits{Steps: stepsMax, Time: durationMax, HostCalls: callsMax},
		Seed:   uint64(r.Now().UnixNano()),
	})
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		thrown.Line = max(thrown.Line-1, 0) // The first line is the prelude.
		thrown.Source = r.Script
	}
	if err != nil {
		return script.Result{}, &RunError{Cause: err, Output: result.Output}
	}
	return result, nil
}
