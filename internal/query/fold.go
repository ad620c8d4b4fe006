package query

import "github.com/rookerydb/rookery/internal/base/unicode15"

// fold returns s in the form in which IDs and collection names are compared: each character is
// lowercased on its own, as in the keys of the document store.
func fold(s string) string { return unicode15.ToLower(s) }

// distinctIDs removes duplicates from ids in place, ignoring case and preserving order.
func distinctIDs(ids []string) []string {
	if len(ids) < 2 {
		return ids
	}
	seen := make(map[string]bool, len(ids))
	out := ids[:0]
	for _, id := range ids {
		if key := fold(id); !seen[key] {
			seen[key] = true
			out = append(out, id)
		}
	}
	return out
}
