package config

const (
	// fileBytesMax limits the size of a settings file. Real files are a few KiB, so a larger one
	// indicates a wrong path.
	fileBytesMax = 1 << 20
	// nestingMax limits the nesting depth of objects in a settings file. No key has more than five
	// parts.
	nestingMax = 16
	// suggestDistanceMax is the largest edit distance at which a known key is suggested for an
	// unknown one.
	suggestDistanceMax = 6
	// typoDistanceMax is the largest edit distance at which an unknown key is considered a typo for
	// an Active setting. Such a key is rejected even if it matches acceptedPrefixes.
	typoDistanceMax = 2
)
