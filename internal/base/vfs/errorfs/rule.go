package errorfs

import (
	"fmt"
)

// A Rule returns the error to inject into an operation, or nil to let it run. Calls are serialized.
// A Rule must not use the file system or block; to delay an operation, it returns a *WaitError.
type Rule func(Op) error

// A PartialError makes a read or write transfer its first Bytes bytes and then fail with Err. The
// caller sees Err, not the PartialError. Other operations fail with Err without running.
//
// If Err is nil, the operation returns a short count without an error. No real file should do that;
// it tests whether the caller checks the count.
type PartialError struct {
	Bytes int
	Err   error
}

func (e *PartialError) Error() string { return fmt.Sprintf("after %d bytes: %v", e.Bytes, e.Err) }

// Unwrap returns Err.
func (e *PartialError) Unwrap() error { return e.Err }

// A WaitError blocks an operation until a value is received from Until. If the value is nil, the
// operation then runs; otherwise it fails with that error. Other operations continue in the
// meantime, as they would on a slow disk.
type WaitError struct{ Until <-chan error }

func (e *WaitError) Error() string { return "waiting for a result" }

// A Gate blocks one operation until the test releases it.
type Gate struct {
	Reached <-chan struct{} // closed when the operation has reached the gate
	Release chan<- error    // send nil to let the operation run, or an error to fail it
}

// BlockNext returns a gate that blocks the next operation for which match returns true. It replaces
// the current rule.
func (f *FS) BlockNext(match func(Op) bool) Gate {
	reached, release, blocked := make(chan struct{}), make(chan error), false
	f.Fail(func(op Op) error {
		if blocked || !match(op) {
			return nil
		}
		blocked = true
		close(reached)
		return &WaitError{Until: release}
	})
	return Gate{reached, release}
}

// Nth returns a rule that fails one operation with err: the one with index n among operations of
// the given kinds. With no kinds, all operations count. The index is independent of Op.Seq: the
// first such operation after the rule is installed has the index 0.
func Nth(n int, err error, kinds ...Kind) Rule {
	return countingRule(err, kinds, func(i int) bool { return i == n })
}

// From is like Nth but also fails all later operations of the given kinds.
func From(n int, err error, kinds ...Kind) Rule {
	return countingRule(err, kinds, func(i int) bool { return i >= n })
}

// countingRule returns a rule that counts operations of the given kinds from 0, and injects err
// into operation i if fails(i) is true.
func countingRule(err error, kinds []Kind, fails func(i int) bool) Rule {
	next := 0
	return func(op Op) error {
		if !op.HasKind(kinds...) {
			return nil
		}
		i := next
		next++
		if fails(i) {
			return err
		}
		return nil
	}
}
