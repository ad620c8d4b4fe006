package audit

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// refusalLimiter decides which refusals get their own entry. The first refusal from a source gets
// an entry; later refusals are counted and written as summaries. Authenticated and anonymous
// callers have separate budgets, so that a flood of anonymous requests cannot hide a user's
// attempts.
type refusalLimiter struct {
	mu                       sync.Mutex // guards both budgets
	authenticated, anonymous sourceBudget
}

// sourceBudget tracks the sources of refusals for one class of callers. It limits both the number
// of sources and, like a token bucket, the rate at which new sources are added.
type sourceBudget struct {
	sources  map[source]*refusalCounter
	overflow refusalCounter // counts refusals from sources that exceed the budget
	// bucketFullAt is the time at which the token bucket will be full again. Each new source moves
	// it newSourceInterval later. The bucket is empty while bucketFullAt is at least sourcesMax
	// intervals in the future.
	bucketFullAt time.Time
}

// source is the key under which refusals are counted together. Anonymous callers are identified by
// network only.
type source struct{ network, credential, action string }

// refusalCounter counts the refusals from one source since its last entry. Its fields hold the most
// recent refusal (last), the time of the next summary (due), and the delay between the previous
// entry and that summary (interval).
type refusalCounter struct {
	last     Entry
	count    uint64
	interval time.Duration
	due      time.Time
}

// admit reports whether e should be written now. If not, it counts e for a later summary.
func (r *refusalLimiter) admit(e Entry) bool {
	budget, key := &r.anonymous, source{network: clientNetwork(e.From)}
	if e.Credential != "" {
		budget, key.credential, key.action = &r.authenticated, e.Credential, e.Action
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if counter, ok := budget.sources[key]; ok {
		counter.last = e
		counter.count++
		return false
	}
	if budget.bucketFullAt.Before(e.Time) {
		budget.bucketFullAt = e.Time
	}
	if len(budget.sources) >= sourcesMax || budget.bucketFullAt.Sub(e.Time) >= sourcesMax*newSourceInterval {
		if budget.overflow.count++; budget.overflow.count == 1 {
			budget.overflow.due = e.Time.Add(initialSummaryInterval)
		}
		budget.overflow.last = e
		return false
	}
	if budget.sources == nil {
		budget.sources = map[source]*refusalCounter{}
	}
	budget.bucketFullAt = budget.bucketFullAt.Add(newSourceInterval)
	budget.sources[key] = &refusalCounter{interval: initialSummaryInterval, due: e.Time.Add(initialSummaryInterval)}
	return true
}

// summaries returns a summary entry for each counter that is due, or for every counter if all is
// set. It forgets the sources that had no refusals since their last entry.
func (r *refusalLimiter) summaries(now time.Time, all bool) (list []Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, b := range []*sourceBudget{&r.authenticated, &r.anonymous} {
		for key, counter := range b.sources {
			switch {
			case !all && now.Before(counter.due):
			case counter.count == 0:
				delete(b.sources, key)
			default:
				list = append(list, counter.takeSummary())
				counter.interval = min(4*counter.interval, summaryIntervalMax)
				counter.due = now.Add(counter.interval)
			}
		}
		if b.overflow.count > 0 && (all || !now.Before(b.overflow.due)) {
			e := b.overflow.takeSummary()
			list = append(list, Entry{Time: e.Time, Action: "requests from other sources", Outcome: Refused, Count: e.Count})
		}
	}
	slices.SortFunc(list, func(a, b Entry) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.From, b.From))
	})
	for i := range list {
		list[i].Time = now
	}
	return list
}

// takeSummary returns the last refusal with its Count set, and resets the count.
func (c *refusalCounter) takeSummary() Entry {
	e := c.last
	e.Count, c.count = c.count, 0
	return e
}

// clientNetwork returns an IPv4 address as is, and the /64 prefix of an IPv6 address, since a
// single host usually controls a whole /64.
func clientNetwork(from string) string {
	addr, err := netip.ParseAddr(from)
	if addr = addr.Unmap(); err != nil {
		return from
	}
	if addr.Is4() {
		return addr.String()
	}
	return netip.PrefixFrom(addr, 64).Masked().String()
}
