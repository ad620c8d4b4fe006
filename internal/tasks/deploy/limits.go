package deploy

const (
	// FilesMax limits the files of a plan. It exceeds the sum of the limits of all kinds.
	FilesMax = 20_000
	// nameBytesMax limits how much of a definition's name goes into its file name. File systems
	// allow 255 bytes.
	nameBytesMax = 200
)
