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

// isRefusedOverwrite reports whether step i is a cluster-wide put of a document that it has not loaded,
// and a strict database has refused it because the document exists. Other databases do so only if the
// document has an atomic guard; see docs/reference/consistency.md.
func (c *checker) isRefusedOverwrite(reference result, i int) bool {
	st := c.script.steps[i]
	isBlindPut := (st.operation == "cluster-put" || st.operation == "cluster-move") && st.args[2] == "blind"
	isRefused := strings.Contains(c.steps[i].response.body, "already exists")
	return c.configuration == "strict" && isBlindPut && isRefused && reference.steps[i].response.ok()
}
