package trie

func (t *Trie) OnDescent(f func()) { t.onDescent = f }

func (t *Trie) SetLimitBytes(n int) { t.limitBytes = n }

// ClosestIsPrefix reports whether the search for key ends at a stored key that is a prefix of it.
func (t *Trie) ClosestIsPrefix(key []byte) bool {
	m := t.Find(key)
	return m.Status == Found || m.Status == NoChild && len(t.node(m.closest).value) > 0
}
