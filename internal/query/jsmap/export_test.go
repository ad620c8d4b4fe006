package jsmap

import "github.com/rookerydb/rookery/internal/query/index/entry"

// DisableFastPath makes m always use the engine, and reports whether it had a fast path.
func LeaveToEngine(m entry.Map) bool {
	js := m.(*Map)
	was := js.native != nil
	js.native = nil
	return was
}

// DisableReduceFastPath is like DisableFastPath, for a reduce.
func LeaveReduceToEngine(d *Reduce) bool {
	was := d.native != nil
	d.native = nil
	return was
}

// Rewrite returns the rewritten form of text.
func Mend(text string) string {
	m := mend(text)
	return m.Text()
}
