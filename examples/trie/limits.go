package trie

const (
	// KeyBytesMax is the length of the longest key. It also bounds the depth of recursion.
	KeyBytesMax = 4096

	// liveBytesMax is the size at which a trie refuses new keys. With as much garbage again, every
	// offset still fits in an int on a 32-bit machine.
	liveBytesMax = 256 << 20
)
