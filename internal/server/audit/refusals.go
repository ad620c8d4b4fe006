package audit

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// refusalLimiter decides which refusals get their own entry. The first refusal from a source does;
// later ones are counted and written as summaries. Authenticated and anonymous callers have
// separate budgets, so that a flood of anonymous requests cannot hide a user's attempts.
type refusals struct {
	mu               sync.Mutex // guards both budgets
	known, strangers budget
}

// sourceBudget tracks the sources of refusals for one class of callers. It limits both the number
// of sources and, like a token bucket, the rate at which new ones are added.
type budget struct {
	sources map[source]*tally
	others  tally     // counts refusals from sources that exceed the budget
	repaid  time.Time // when the token bucket is full again; each new source adds newSourceInterval
}

// source is the key under which refusals are counted together. Anonymous callers are identified by
// network only.
type source struct{ network, credential, action string }

// refusalCounter counts the refusals from one source since its last entry.
type tally struct {
	last  Entry
	count uint64
	every time.Duration
	due   time.Time
}

// admit reports whether e should be written now. If not, it counts e for a later summary.
func (r *refusals) admit(e Entry) bool {
	b, key := &r.strangers, source{network: networkOf(e.From)}
	if e.Credential != "" {
		b, key.credential, key.action = &r.known, e.Credential, e.Action
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if t, ok := b.sources[key]; ok {
		t.last = e
		t.count++
		return false
	}
	if b.repaid.Before(e.Time) {
		b.repaid = e.Time
	}
	if len(b.sources) >= sourcesMax || b.repaid.Sub(e.Time) >= sourcesMax*newSourceEvery {
		if b.others.count++; b.others.count == 1 {
			b.others.due = e.Time.Add(summaryEveryFirst)
		}
		b.others.last = e
		return false
	}
	if b.sources == nil {
		b.sources = map[source]*tally{}
	}
	b.repaid = b.repaid.Add(newSourceEvery)
	b.sources[key] = &tally{every: summaryEveryFirst, due: e.Time.Add(summaryEveryFirst)}
	return true
}

// summaries returns a summary entry for each counter that is due, or for every counter if all is
// set. It forgets the sources that had no refusals since their last entry.
func (r *refusals) summaries(now time.Time, all bool) (list []Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, b := range []*budget{&r.known, &r.strangers} {
		for key, t := range b.sources {
			switch {
			case !all && now.Before(t.due):
			case t.count == 0:
				delete(b.sources, key)
			default:
				list = append(list, t.take())
				t.every = min(4*t.every, summaryEveryMax)
				t.due = now.Add(t.every)
			}
		}
		if b.others.count > 0 && (all || !now.Before(b.others.due)) {
			e := b.others.take()
			list = append(list, Entry{Time: e.Time, Action: "requests from other sources", Outcome: Refused, Count: e.Count})
		}
	}
	slices.SortFunc(list, func(a, b Entry) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.From, b.From)) })
	for i := range list {
		list[i].Time = now
	}
	return list
}

// take returns the last refusal with its Count set, and resets the count.
func (t *tally) take() Entry {
	e := t.last
	e.Count, t.count = t.count, 0
	return e
}

// networkOf returns an IPv4 address as is, and the /64 prefix of an IPv6 address, since a single
// host usually controls a whole /64.
func networkOf(from string) string {
	addr, err := netip.ParseAddr(from)
	if addr = addr.Unmap(); err != nil {
		return from
	}
	if addr.Is4() {
		return addr.String()
	}
	return netip.PrefixFrom(addr, 64).Masked().String()
}
