package deploy

const (
	// FilesMax limits the files of a plan. It exceeds the number of definitions, of all kinds
	// together, that a database may have.
	FilesMax = 20_000
	// warningsMax limits the warnings of a plan to a number that a user can read.
	warningsMax = 100
	// nameBytesMax limits how much of a definition's name goes into its file name. File systems
	// allow 255 bytes.
	nameBytesMax = 200
)
