package objstore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"math/rand/v2"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
)

// Backoff specifies how a failed call is retried. The zero value makes 6 attempts within about 15
// seconds. Longer outages are left to the task, which reports them and tries again later.
type Backoff struct {
	Attempts int // total number of attempts
	// FirstDelay is the upper bound of the first delay; 0 means 500 ms. The bound doubles with each
	// attempt, up to 64 times FirstDelay. Each delay is shortened at random by up to a quarter.
	FirstDelay time.Duration
}

// Do calls fn until it succeeds, fails with an error that a retry cannot fix (see isTransient), or
// ctx is done. If the last attempt fails too, Do returns an *UnavailableError that names location.
func (b Backoff) Do(ctx context.Context, location string, fn func() error) error {
	for attempt := 1; ; attempt++ {
		if err := b.afterAttempt(ctx, location, attempt, fn()); !errors.Is(err, errRetry) {
			return err
		}
	}
}

// Extended returns a Backoff with twice the attempts, which last about three minutes by default. It
// is for the parts of a large upload, where giving up wastes a lot of work.
func (b Backoff) Extended() Backoff {
	b.Attempts = 2 * cmp.Or(b.Attempts, attemptsDefault)
	return b
}

// errRetry is afterAttempt's signal to Do to make another attempt. Do never returns it.
var errRetry = errors.New("try again")

// afterAttempt handles an attempt that returned err. If the call should be retried, it sleeps and
// returns errRetry.
func (b Backoff) afterAttempt(ctx context.Context, location string, attempt int, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case !isTransient(err):
		return err
	case attempt >= cmp.Or(b.Attempts, attemptsDefault):
		return &UnavailableError{Location: location, Attempts: attempt, Err: err}
	}
	delayMax := cmp.Or(b.FirstDelay, 500*time.Millisecond) << min(attempt-1, 6)
	return cmp.Or(retry.Sleep(ctx, delayMax-rand.N(delayMax/4+1)), errRetry)
}

// isTransient reports whether a retry may succeed after err. Errors without a kind, such as network
// errors, count as fault.Internal and are therefore retried. An *UnavailableError is final: it
// means that the call has used up its attempts already, or that a local disk failed.
func isTransient(err error) bool {
	_, isFinal := errors.AsType[*UnavailableError](err)
	kind := fault.Of(err)
	return !isFinal && (kind == fault.Internal || kind == fault.Timeout || kind == fault.Unavailable)
}

// Retry returns a target that retries the failed calls of t. An interrupted download resumes where
// it stopped. An interrupted listing starts over, but does not yield any name twice.
func Retry(t Target, b Backoff) Target { return retryingTarget{Target: t, backoff: b} }

type retryingTarget struct {
	Target
	backoff Backoff
}

func (t retryingTarget) Put(ctx context.Context, name string, c Content, keepUntil time.Time) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.Put(ctx, name, c, keepUntil) })
}

func (t retryingTarget) Remove(ctx context.Context, name string) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.Remove(ctx, name) })
}

func (t retryingTarget) Sweep(ctx context.Context, before time.Time) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.Sweep(ctx, before) })
}

func (t retryingTarget) CheckLocking(ctx context.Context) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.CheckLocking(ctx) })
}

func (t retryingTarget) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		seen := map[string]bool{}
		err := t.backoff.Do(ctx, t.Location(), func() error {
			for o, err := range t.Target.List(ctx, prefix) {
				if err != nil || !seen[o.Name] && !yield(o, nil) {
					return err
				}
				seen[o.Name] = true
			}
			return nil
		})
		if err != nil {
			yield(Object{}, err)
		}
	}
}

// Get returns a reader that reopens the file after a read error. The range (from, length) always
// describes the unread part, so the new request continues there.
func (t retryingTarget) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	var body io.ReadCloser // nil after a read error
	open := func() (err error) {
		if body == nil {
			body, err = t.Target.Get(ctx, name, from, length)
		}
		return err
	}
	closeBody := func() error {
		if body != nil {
			_ = body.Close() // closing a reader cannot lose data
		}
		body = nil
		return nil
	}
	if err := t.backoff.Do(ctx, t.Location(), open); err != nil {
		return nil, err
	}
	ended, location := false, t.Location()
	return ReadCloser(func(p []byte) (n int, err error) {
		// Each Read starts with a new attempt count, so a download that keeps making progress
		// finishes.
		err = t.backoff.Do(ctx, location, func() error {
			if ended {
				return nil
			}
			err := open()
			if err != nil {
				return err
			}
			n, err = body.Read(p)
			from += int64(n)
			if length > 0 {
				length -= int64(n)
			}
			if ended = err == io.EOF || length == 0; err != nil { //nolint:errorlint // a wrapped EOF is a lost connection
				_ = closeBody()
			}
			if ended || n > 0 {
				return nil
			}
			return err
		})
		if ended && err == nil {
			err = io.EOF
		}
		return n, err
	}, closeBody), nil
}
