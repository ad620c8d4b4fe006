package deploy

const (
	// FilesMax bounds the files of a plan. It is above what the limits of all kinds allow together.
	FilesMax = 20_000
	// nameBytesMax bounds what a file's name takes of a definition's: file systems allow 255.
	nameBytesMax = 200
)
