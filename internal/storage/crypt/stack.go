package crypt

// stackBytes exceeds the stack space used by the functions that Keys.seal and Keys.open call.
const stackBytes = 2048

// wipeStack overwrites the stack below its caller's frame, where the ciphers leave blocks of
// plaintext. It is also called before the cipher runs, to force any stack growth to happen first,
// because growing a stack leaves the old copy unwiped.
//
//go:noinline
func wipeStack() {
	var buf [stackBytes]byte
	keepAlive(&buf)
}

// keepAlive uses buf, so that the compiler cannot optimize away the zeroing of it in wipeStack.
//
//go:noinline
func keepAlive(buf *[stackBytes]byte) { buf[stackBytes-1] = 0 }
