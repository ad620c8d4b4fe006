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

// Throttle counts failed logins. The zero value is ready, and safe for concurrent use.
//
// A source is the peer address of a connection, with or without its port; never a header, which the caller could forge. A name is what the caller claims
// to be, such as the ID of a key; empty if there is none.
type Throttle struct {
	mu             sync.Mutex // guards what follows
	sources, names table      // failures
	trusted        table      // successes, by source and name
	waiting        map[string]int
	waitingAll     int
}

// Wait delays an attempt according to the recent failures of its source and its name. Errors: *BusyError, that of ctx.
func (t *Throttle) Wait(ctx context.Context, source, name string) error {
	source = network(source)
	delay, err := t.enter(source, name)
	if delay == 0 || err != nil {
		return err
	}
	defer t.leave(source)
	return retry.Sleep(ctx, delay)
}

// Failed counts a failed attempt.
func (t *Throttle) Failed(source, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sources.add(network(source), forgetAfter)
	if name != "" {
		t.names.add(name, forgetAfter)
	}
}

// Succeeded exempts a source from the failures that others have with this name. Its own stay: one valid login must not buy further guesses.
func (t *Throttle) Succeeded(source, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.trusted.add(network(source)+" "+name, trustFor)
}

// enter returns the delay of an attempt. If there is one, the attempt has a place among those that wait.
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

// network returns what counts as one source: an IPv4 address, or the /64 that a single IPv6 host can choose its addresses from.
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

// table counts events by the hash of a text, so that long names take no more room.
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

// evict relies on the random order of a map for its sample.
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

// BusyError reports an attempt that should have waited, while too many others already do.
type BusyError struct{}

// Kind implements the fault package's contract.
func (e *BusyError) Kind() fault.Kind { return fault.Forbidden }

func (e *BusyError) Error() string {
	return "too many failed logins: check your credentials, and try again in a minute"
}
