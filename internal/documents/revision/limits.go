package revision

const (
	// olderRevisionsMax limits the revisions of earlier versions that findRecent passes before it
	// gives up. A revision that it misses for this reason may be stored twice.
	olderRevisionsMax = 32

	// relativesMax limits the neighbors that are searched for the ancestors and descendants of a
	// revision without a key. Beyond it, only the time decides.
	relativesMax = 64

	// aliasesMax limits the aliases that are tried for a removed revision. Each round of removing and
	// importing a revision uses one. If a vector has no writes, a record covers all of its aliases.
	aliasesMax = 16

	// duplicateScanMax limits the stored revisions that an import compares with a revision, to
	// recognize it under another change vector. Beyond the limit, the revision is stored twice.
	duplicateScanMax = 1000
	// olderDuplicateScanMax limits how many of those revisions may be older than the imported one. An
	// imported version can come after later ones, so the first older one cannot end the scan. The
	// limit is low because every new revision of a long history reaches it.
	olderDuplicateScanMax = 64

	// keyPartMax limits the magnitude of each part of a key from outside, so that successors cannot
	// overflow it. It is beyond the ticks of the year 9999.
	keyPartMax = 1 << 62
)

// scannedEntriesMax is the number of index entries that PortableOrder.Scan reads in one call. It
// limits the pages that the call pins.
const scannedEntriesMax = 4096
