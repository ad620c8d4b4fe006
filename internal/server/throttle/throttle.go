package throttle

import (
	"context"
	"crypto/sha256"
	"net/netip"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
)

// Throttle counts failed logins. The zero value is ready to use, and safe for concurrent use.
//
// A source is the peer address of a connection, with or without its port. It must never come from a
// header, which the caller could forge. A name is the identity that the caller claims, such as the
// ID of a key, or empty if there is none.
type Throttle struct {
	mu             sync.Mutex // guards the fields below
	sources, names table      // recent failures
	trusted        table      // recent successes, by source and name
	waiting        map[string]int
	waitingAll     int
}

// Wait delays an attempt according to the recent failures of its source and name. It returns a
// *BusyError if too many attempts are already waiting, or ctx.Err() if ctx is canceled.
func (t *Throttle) Wait(ctx context.Context, source, name string) error {
	source = network(source)
	delay, err := t.enter(source, name)
	if delay == 0 || err != nil {
		return err
	}
	defer t.leave(source)
	return retry.Sleep(ctx, delay)
}

// Failed records a failed attempt.
func (t *Throttle) Failed(source, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sources.add(network(source), forgetAfter)
	if name != "" {
		t.names.add(name, forgetAfter)
	}
}

// Succeeded records a successful login, which exempts source from the failures that other sources
// have with this name. The source's own failures still count, so that one valid login does not buy
// further guesses.
func (t *Throttle) Succeeded(source, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.trusted.add(network(source)+" "+name, trustFor)
}

// acquireSlot returns the delay for an attempt. If the delay is not zero, the attempt holds a
// waiting slot, which the caller must free with releaseSlot.
func (t *Throttle) enter(source, name string) (time.Duration, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	failures := t.sources.count(source)
	if t.trusted.count(source+" "+name) == 0 {
		failures = max(failures, t.names.count(name))
	}
	if failures < freeFailures {
		return 0, nil
	}
	if t.waitingAll >= waitingMax || t.waiting[source] >= waitingOfSourceMax {
		return 0, &BusyError{}
	}
	if t.waiting == nil {
		t.waiting = map[string]int{}
	}
	t.waiting[source]++
	t.waitingAll++
	return min(delayFirst<<min(failures-freeFailures, 16), delayMax), nil
}

func (t *Throttle) leave(source string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waitingAll--
	if t.waiting[source]--; t.waiting[source] == 0 {
		delete(t.waiting, source)
	}
}

// sourceKey returns the key under which a source is counted: its IPv4 address, or its IPv6 /64
// prefix, because a single host can choose any address in that range.
func network(source string) string {
	addr, err := netip.ParseAddr(source)
	if err != nil {
		withPort, err := netip.ParseAddrPort(source)
		if err != nil {
			return source
		}
		addr = withPort.Addr()
	}
	if addr = addr.Unmap(); addr.Is4() {
		return addr.String()
	}
	return netip.PrefixFrom(addr, 64).Masked().String()
}

// counterTable holds expiring counters. They are keyed by the hash of a string, so that long names
// take no extra memory.
type table map[[sha256.Size]byte]entry

type entry struct {
	count int
	until time.Time
}

func (t *table) count(text string) int {
	if e := (*t)[sha256.Sum256([]byte(text))]; time.Now().Before(e.until) {
		return e.count
	}
	return 0
}

func (t *table) add(text string, keep time.Duration) {
	if *t == nil {
		*t = table{}
	}
	key := sha256.Sum256([]byte(text))
	if _, known := (*t)[key]; !known && len(*t) >= entriesMax {
		t.evict()
	}
	(*t)[key] = entry{count: t.count(text) + 1, until: time.Now().Add(keep)}
}

// evict removes the oldest entry of a sample. It relies on the random iteration order of maps for
// the sample.
func (t *table) evict() {
	var oldest [sha256.Size]byte
	seen := 0
	for key, e := range *t {
		if seen == 0 || e.until.Before((*t)[oldest].until) {
			oldest = key
		}
		if seen++; seen == evictionSample {
			break
		}
	}
	delete(*t, oldest)
}

// BusyError reports that an attempt had to be delayed, but too many others were already waiting.
type BusyError struct{}

func (e *BusyError) Kind() fault.Kind { return fault.Forbidden }

func (e *BusyError) Error() string {
	return "too many failed logins: check your credentials, and try again in a minute"
}
