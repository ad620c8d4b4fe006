package bundle

const (
	// ConsumerNameBytesMax limits the name of a change feed consumer, which is used as a tree key.
	ConsumerNameBytesMax = 1024

	// editedListBytesMin is the size from which an extension list is edited, and not derived from its rows.
	editedListBytesMin = 512

	// ListUpdatesMax is how often WithDeferredLists writes a document before it defers its lists. Deriving
	// a list costs about as much as editing it so many times.
	ListUpdatesMax = 8

	// copyEntriesMax limits the time series entries that CopySeries holds in memory to a few
	// megabytes.
	copyEntriesMax = 1 << 16
)

// Limits on changes from outside the group.
const (
	// ExternalVectorBytesMax limits the change vector of a document, which is also sent as an HTTP
	// header; Node.js accepts 16 KiB of headers. A replica takes up to 230 bytes once it has written
	// in changevector.EpochsMax epochs, and three times as much in its own group, so at least 40
	// replicas can write a document.
	ExternalVectorBytesMax = 14 << 10
	// ExternalEntriesMax limits the entries in the change vector of a counter or time series row.
	// Each database that writes the row takes two entries, and up to four more for its epochs. The
	// limit is low enough that a vector stays far below changevector.EntriesMax even after replicas
	// of this group have merged their versions of the row.
	ExternalEntriesMax = 1000
	// externalEtagMax is higher than any real etag, yet low enough that the etags of a vector can
	// be summed without overflow.
	externalEtagMax = 1 << 52
	// holdersMax limits the groups that a vector names as holders. If groups replicate in a ring
	// that has more groups than this, a change may be sent once more to a group that already has
	// it.
	holdersMax = 8
)
