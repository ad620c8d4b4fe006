package metamorphic

// knownDifferences lists what the tests tolerate. Each entry describes a behavior and its cause.
// When the cause is gone, delete the entry: its script in testdata is then a regression test.
var knownDifferences = []knownDifference{
	// The two revisions of a cluster-wide change of collection share a change vector, except on a
	// sole replica with external replication, which adds an entry of its own to each. Loading,
	// reverting and deleting by vector then select other revisions.
	{"vectors-of-cluster-move", func(d difference) bool {
		return d.with(withReference) && d.configuration == "external" && d.has("cluster-move") &&
			(d.in(lookups) || d.isEffectOf("revert ", "delete-revision"))
	}},
	// A cluster-wide write gets revisions by a policy that was set after it, also in a strict
	// database. A replica that applies it late uses its latest policy.
	{"cluster-write-before-policy", func(d difference) bool {
		return d.with(withReference, betweenReplicas) && d.configuration == "strict" && d.has("cluster-") && d.changesPolicy() &&
			(d.inHistory() || d.isEffectOf("revert"))
	}},
}
