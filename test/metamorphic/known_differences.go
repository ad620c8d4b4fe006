package metamorphic

import "strings"

// This file lists the differences from a single replica that the product has on purpose. Each is in
// the manual. They end only the comparison with the reference, because later steps depend on them.

// isDelayedPurge reports whether step i has expired a document under PurgeOnDelete, and the run still
// has its revisions. If peers accept writes, the purge waits until none of theirs can win against
// the expiration; see the writes of the server in docs/reference/isolation.md.
func (c *checker) isDelayedPurge(reference result, i int) bool {
	st := c.script.steps[i]
	isExpiration := st.operation == "run-job" && st.args[0] == "Expiration"
	if !isExpiration || !c.script.mentions("purge") || c.configuration == "strict" {
		return false
	}
	for id, want := range reference.steps[i].after {
		if want[values] == "none:" && strings.HasPrefix(c.steps[i].after[id][values], "none: ") {
			return true
		}
	}
	return false
}
