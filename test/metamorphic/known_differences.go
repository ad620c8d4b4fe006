package metamorphic

// knownDifferences lists what the tests tolerate. Each entry describes a behavior and its cause.
// When the cause is gone, delete the entry: its script in testdata is then a regression test.
var knownDifferences = []knownDifference{
	// A restored backup lists revisions in another order. Its sole replica uses the order of
	// arrival, which a replica with peers corrects on each read.
	{"order-after-restore", func(d difference) bool {
		return d.with(withBackup) && d.configuration != reference && d.inOrder()
	}},
	// Replicas list concurrent revisions in different orders, because their comparison is not
	// transitive, and starts from the order of arrival.
	{"order-of-concurrent-revisions", func(d difference) bool {
		return d.with(betweenReplicas) && d.isMultiMaster() && d.script.concurrent && d.inOrder()
	}},
	// Retention removes time series entries only on the node that runs the job.
	{"series-retention", func(d difference) bool {
		return d.with(betweenReplicas) && d.in(series, lists, flags) && d.has("series-policy") &&
			d.got[series] != d.want[series]
	}},
	// A document that is created again, in a collection without a revision policy, has the flag
	// HasRevisions only with peers. A sole replica does not look for earlier revisions.
	{"flag-of-recreated-document", func(d difference) bool {
		return d.with(withReference) && d.in(flags) && d.inHistory()
	}},
	// The two revisions of a cluster-wide change of collection share a change vector, except on a
	// sole replica with external replication, which adds an entry of its own to each. Loading,
	// reverting and deleting by vector then select other revisions.
	{"vectors-of-cluster-move", func(d difference) bool {
		return d.with(withReference) && d.configuration == "external" && d.has("cluster-move") &&
			(d.in(lookups) || d.isEffectOf("revert ", "delete-revision"))
	}},
	// A cluster-wide change of collection keeps a document archived only if several replicas write
	// independently. Otherwise the put takes the tombstone of its own delete for a write that the
	// proposer has not seen, and ignores the flag in the transaction.
	{"archived-after-cluster-move", func(d difference) bool {
		return d.isMultiMaster() && d.isEffectOf("cluster-move") && d.has("run-job DataArchival") &&
			d.got[flags] != d.want[flags]
	}},
	// A document that is stored after a cluster-wide delete of its missing ID disappears. The
	// delete leaves no tombstone on the first node, and the others apply it after the put has
	// reached them.
	{"put-after-cluster-delete", func(d difference) bool {
		return d.with(withReference, withExpectation) && d.isMultiMaster() && d.deletesMissingDocument()
	}},
	// With peers, retention removes the revisions with the earliest times, so an imported current
	// version loses its revision. A sole replica removes those that it stored first.
	{"import-under-retention", func(d difference) bool {
		return d.with(withReference, withExpectation) && d.inHistory() && d.has("import") && d.hasRetention()
	}},
	// Replicas differ in the extensions of a document after a cluster-wide write. Each replica runs
	// that write on what it has stored, and the results end with the same change vector.
	{"attachment-during-cluster-delete", func(d difference) bool {
		return d.with(betweenReplicas) && d.isMultiMaster() && d.has("cluster-") && d.inExtensions()
	}},
	// A cluster-wide write gets several revisions. A replica that lacks the previous version gives
	// the write another change vector, and replicates its revision.
	{"cluster-write-on-lagging-replica", func(d difference) bool {
		return d.with(withReference, betweenReplicas) && d.isMultiMaster() && d.has("cluster-") &&
			(d.inHistory() || d.isEffectOf("revert"))
	}},
	// Replicas keep different revisions under an age limit. Each applies it at the time when a
	// revision arrives.
	{"age-limit-after-absence", func(d difference) bool {
		return d.with(betweenReplicas) && d.inHistory() && d.hasPolicy("age")
	}},
	// Replicas keep different revisions after a change of the policy. Each applies the policy that
	// it has when a write arrives, not the one under which it was made. It may also send revisions
	// back to a replica that has removed them.
	{"policy-changes-in-transit", func(d difference) bool {
		return d.with(withReference, betweenReplicas) && d.hasReplicas() && d.changesPolicy() && d.hasRetention() &&
			(d.inHistory() || d.isEffectOf("revert"))
	}},
	// If the revision of the current version was deleted, the next write saves it again on a sole
	// replica. With peers, the record of the removal prevents that.
	{"put-after-deleted-revision", func(d difference) bool {
		return d.with(withReference) && d.inHistory() && d.has("delete-revision", "enforce")
	}},
	// A cluster-wide write gets revisions by a policy that was set after it, also in a strict
	// database. A replica that applies it late uses its latest policy.
	{"cluster-write-before-policy", func(d difference) bool {
		return d.with(withReference, betweenReplicas) && d.hasReplicas() && d.has("cluster-") && d.changesPolicy() &&
			(d.inHistory() || d.isEffectOf("revert"))
	}},
	// With external replication, retention can remove the new version of a cluster-wide change of
	// collection before its delete revision. They have the same time, and their change vectors are
	// compared as text, in which A:10 precedes A:9.
	{"retention-after-cluster-move", func(d difference) bool {
		return d.with(withReference) && d.configuration == "external" && d.inHistory() && d.has("cluster-move") &&
			d.hasRetention()
	}},
}
