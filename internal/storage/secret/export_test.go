package secret

// Memory returns the region in which s stores the masked key and, while it is open, the plaintext
// key. It also returns the pad.
func (s *Sealed) Memory() (memory []byte, pad *[KeyBytes]byte) { return s.memory.bytes, s.pad }

// IsReleased reports whether the memory of a destroyed key has been returned to the system.
func (s *Sealed) IsReleased() bool { return s.memory.bytes == nil }

// ChunkBytes is the amount of memory that an Arena obtains from the system at once.
const ChunkBytes = chunkFrames * FrameBytes
