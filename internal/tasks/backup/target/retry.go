package target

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

// Backoff says how a failed call is repeated. The zero value makes 6 attempts within about 15 seconds; longer outages are for the task to wait out, which shows them.
type Backoff struct {
	Attempts int           // in all
	First    time.Duration // the longest first pause; each is twice the one before
}

// Do calls try until it succeeds, fails for good, or ctx ends. After the last attempt it returns an *UnavailableError.
func (b Backoff) Do(ctx context.Context, location string, try func() error) error {
	for attempt := 1; ; attempt++ {
		if err := b.after(ctx, location, attempt, try()); !errors.Is(err, errAgain) {
			return err
		}
	}
}

// Patient returns twice the attempts, about three minutes by default. It is for the parts of a large upload, where giving up loses much.
func (b Backoff) Patient() Backoff {
	b.Attempts = 2 * cmp.Or(b.Attempts, attemptsDefault)
	return b
}

var errAgain = errors.New("try again")

// after returns errAgain, after a pause, if the attempt that ended in err is to be repeated.
func (b Backoff) after(ctx context.Context, location string, attempt int, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case !passes(err):
		return err
	case attempt >= cmp.Or(b.Attempts, attemptsDefault):
		return &UnavailableError{Location: location, Attempts: attempt, Err: err}
	}
	longest := cmp.Or(b.First, 500*time.Millisecond) << min(attempt-1, 6)
	return cmp.Or(retry.Sleep(ctx, longest-rand.N(longest/4+1)), errAgain)
}

// passes says whether err may go away by itself.
func passes(err error) bool {
	_, repeated := errors.AsType[*UnavailableError](err)
	kind := fault.Of(err)
	return !repeated && (kind == fault.Internal || kind == fault.Timeout || kind == fault.Unavailable)
}

// Retry returns t with failed calls repeated. A download or a listing that breaks off goes on where it was.
func Retry(t Target, b Backoff) Target { return retrying{Target: t, backoff: b} }

type retrying struct {
	Target
	backoff Backoff
}

func (t retrying) Put(ctx context.Context, name string, c Content, keepUntil time.Time) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.Put(ctx, name, c, keepUntil) })
}

func (t retrying) Remove(ctx context.Context, name string) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.Remove(ctx, name) })
}

func (t retrying) Sweep(ctx context.Context, before time.Time) error {
	return t.backoff.Do(ctx, t.Location(), func() error { return t.Target.Sweep(ctx, before) })
}

func (t retrying) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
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

func (t retrying) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	var body io.ReadCloser // nil after it broke
	open := func() (err error) {
		if body == nil {
			body, err = t.Target.Get(ctx, name, from, length)
		}
		return err
	}
	shut := func() error {
		if body != nil {
			_ = body.Close() // only read
		}
		body = nil
		return nil
	}
	if err := t.backoff.Do(ctx, t.Location(), open); err != nil {
		return nil, err
	}
	ended, location := false, t.Location()
	return ReadCloser(func(p []byte) (n int, err error) {
		err = t.backoff.Do(ctx, location, func() error { // each Read has all attempts, so a download that moves at all ends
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
				_ = shut()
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
	}, shut), nil
}
