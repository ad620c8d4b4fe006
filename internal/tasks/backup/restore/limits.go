package restore

const (
	// fetchers is how many parts are fetched at once. Each is held in memory until its hash is known, so this bounds a restore to about 130 MiB beside one log file.
	fetchers = 4
	// namedMax is how many databases or files an error lists.
	namedMax = 20
)
