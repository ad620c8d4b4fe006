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
// header, which the client could forge. A name is the identity that the client claims, such as the
// ID of a key, or empty if there is none.
type Throttle struct {
	mu                               sync.Mutex   // guards the fields below
	failuresBySource, failuresByName counterTable // recent failures
	successes                        counterTable // recent successes, by source and name
	waitingBySource                  map[string]int
	waitingTotal                     int
}

// Wait delays an attempt according to the recent failures of its source and name. It returns a
// *BusyError if too many attempts are already waiting, or ctx.Err() if ctx is canceled.
func (t *Throttle) Wait(ctx context.Context, source, name string) error {
	source = SourceKey(source)
	delay, err := t.acquireSlot(source, name)
	if delay == 0 || err != nil {
		return err
	}
	defer t.releaseSlot(source)
	return retry.Sleep(ctx, delay)
}

// RecordFailure records a failed attempt.
func (t *Throttle) RecordFailure(source, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failuresBySource.add(SourceKey(source), failureTTL)
	if name != "" {
		t.failuresByName.add(name, failureTTL)
	}
}

// RecordSuccess records a successful login, which exempts source from delays caused by other
// sources' failures for this name. The source's own failures still count, so that one valid login
// does not buy further guesses.
func (t *Throttle) RecordSuccess(source, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.successes.add(SourceKey(source)+" "+name, successTTL)
}

// acquireSlot returns the delay for an attempt. If the delay is not zero, the attempt holds a
// waiting slot, which the caller must free with releaseSlot. The number of doublings is capped only
// to keep the shift from overflowing.
func (t *Throttle) acquireSlot(source, name string) (time.Duration, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	failures := t.failuresBySource.count(source)
	if t.successes.count(source+" "+name) == 0 {
		failures = max(failures, t.failuresByName.count(name))
	}
	if failures < failuresBeforeDelay {
		return 0, nil
	}
	if t.waitingTotal >= waitingMax || t.waitingBySource[source] >= waitingPerSourceMax {
		return 0, &BusyError{}
	}
	if t.waitingBySource == nil {
		t.waitingBySource = map[string]int{}
	}
	t.waitingBySource[source]++
	t.waitingTotal++
	return min(delayMin<<min(failures-failuresBeforeDelay, 16), delayMax), nil
}

func (t *Throttle) releaseSlot(source string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waitingTotal--
	if t.waitingBySource[source]--; t.waitingBySource[source] == 0 {
		delete(t.waitingBySource, source)
	}
}

// SourceKey returns the key under which a source is counted: its IPv4 address, or its IPv6 /64
// prefix, because a single host can choose any address in that range.
func SourceKey(source string) string {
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
type counterTable map[[sha256.Size]byte]entry

type entry struct {
	count   int
	expires time.Time
}

func (t *counterTable) count(text string) int {
	if e := (*t)[sha256.Sum256([]byte(text))]; time.Now().Before(e.expires) {
		return e.count
	}
	return 0
}

func (t *counterTable) add(text string, ttl time.Duration) {
	if *t == nil {
		*t = counterTable{}
	}
	key := sha256.Sum256([]byte(text))
	if _, known := (*t)[key]; !known && len(*t) >= entriesMax {
		t.evict()
	}
	(*t)[key] = entry{count: t.count(text) + 1, expires: time.Now().Add(ttl)}
}

// evict removes the least recently updated entry of a random sample. It relies on the random
// iteration order of maps for the sample.
func (t *counterTable) evict() {
	var oldest [sha256.Size]byte
	seen := 0
	for key, e := range *t {
		if seen == 0 || e.expires.Before((*t)[oldest].expires) {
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
