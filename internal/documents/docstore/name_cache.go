package docstore

import "sync/atomic"

// nameCache interns collection names, so that reading a document does not allocate one each time.
// The map is copy-on-write, so readers need no lock.
type nameCache struct {
	known atomic.Pointer[map[string]string]
}

// intern returns b as a string, from the cache if possible.
func (n *nameCache) intern(b []byte) string {
	known := n.known.Load()
	if known != nil {
		if s, ok := (*known)[string(b)]; ok {
			return s
		}
	}
	s := string(b)
	n.add(known, s)
	return s
}

// add publishes a copy of the given map with s added. If another goroutine has replaced the map
// meanwhile, s is dropped, and the next reader tries again.
func (n *nameCache) add(known *map[string]string, s string) {
	next := map[string]string{s: s}
	if known != nil {
		if len(*known) >= namesMax {
			return
		}
		for name := range *known {
			next[name] = name
		}
	}
	n.known.CompareAndSwap(known, &next)
}
