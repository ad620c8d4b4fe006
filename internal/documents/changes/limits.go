package changes

const (
	// queueBytesMax limits the queue of one subscription, as measured by Change.sizeBytes. It
	// allows about 35,000 document changes, more than an ordinary transaction makes. The batch
	// returned by the last Take may be in memory as well.
	queueBytesMax = 8 << 20
	// watchesMax limits the number of watches of one subscription. Each takes about 200 bytes with
	// a typical ID.
	watchesMax = 4096
	// NameBytesMax limits each name in a watch. IDs and collection names have at most 512 bytes,
	// and other names are shorter.
	NameBytesMax = 512
	// reuseCapacityMax limits the capacity of a slice that a subscription reuses as its queue.
	reuseCapacityMax = 4096
	// queueSlotBytes and watchEntryBytes are the sizes of an entry, with room for the growth of its container.
	queueSlotBytes, watchEntryBytes = 32, 128
	// reservationStepBytes is the unit in which a subscription reserves memory.
	reservationStepBytes = 2 << 10
)
