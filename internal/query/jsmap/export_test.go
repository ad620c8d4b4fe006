package jsmap

import "github.com/rookerydb/rookery/internal/query/index/entry"

// DisableFastPath makes m always use the engine, and reports whether it had a fast path.
func DisableFastPath(m entry.Map) bool {
	js := m.(*Map)
	hadFastPath := js.native != nil
	js.native = nil
	return hadFastPath
}

// DisableReduceFastPath is like DisableFastPath, for a reduce.
func DisableReduceFastPath(r *Reduce) bool {
	hadFastPath := r.native != nil
	r.native = nil
	return hadFastPath
}

// Rewrite returns the rewritten form of text.
func Rewrite(text string) string {
	m := rewrite(text)
	return m.Text()
}
