package secret

// Sizes and limits.
const (
	// KeyBytes is the length of a key.
	KeyBytes = 32
	// FrameBytes is an Arena's unit of allocation. It equals the size of a storage page.
	FrameBytes = 8192
	// chunkFrames is the number of frames that an Arena obtains from the system at once: 1 MiB. By
	// default, Linux lets an ordinary user lock eight such chunks.
	chunkFrames = 128
	// headroomBytes is the part of the locked memory quota that an Arena leaves unused. It is
	// reserved for keys, which are small and more sensitive than pages. Each key takes a whole
	// system page, so with system pages of 4 KiB this is enough for 64 keys.
	headroomBytes = 256 << 10
)
