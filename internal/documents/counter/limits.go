package counter

import "github.com/rookerydb/rookery/internal/documents/counter/countrow"

const (
	// NameBytesMax limits the length of a name in UTF-8.
	NameBytesMax = countrow.NameBytesMax
	// groupBytesMax is the size at which a group is split. Each write copies a whole group, and a
	// page holds three groups of this size. Only a group with a single counter can be larger.
	groupBytesMax = 2 << 10
	// scratchBytesMax limits the buffer memory that a store keeps between writes.
	scratchBytesMax = 64 << 10
)
