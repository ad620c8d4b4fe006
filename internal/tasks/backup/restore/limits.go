package restore

const (
	// concurrentFetchesMax is the number of parts that are fetched concurrently. Each part is held
	// in memory until its hash is verified. Even with parts of archive.PartPages pages, this limits
	// a restore to about 130 MiB plus one log file.
	concurrentFetchesMax = 4
	// listedNamesMax limits the databases or files that an error lists.
	listedNamesMax = 20
)
