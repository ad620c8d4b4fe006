package audit

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// refusals decides which refusals get an entry. The first of a source does; the next ones are counted. Known callers and strangers have separate
// budgets, so that a flood from outside does not hide what a user tries.
type refusals struct {
	mu               sync.Mutex // guards both
	known, strangers budget
}

type budget struct {
	sources map[source]*tally
	others  tally     // of sources beyond the budget
	repaid  time.Time // when all sources that were added are paid for, at one per newSourceEvery
}

// source is what refusals have in common that share a tally.
type source struct{ network, credential, action string }

type tally struct {
	last  Entry
	count uint64
	every time.Duration
	due   time.Time
}

// admit tells whether e is to be written now. Otherwise it is counted.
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

// summaries returns an entry for each tally that is due, or for all, and forgets sources that have been quiet.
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

// take returns the last refusal with the count, which begins again.
func (t *tally) take() Entry {
	e := t.last
	e.Count, t.count = t.count, 0
	return e
}

// networkOf returns an IPv4 address, or the /64 of an IPv6 address: one host usually has all of that.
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
