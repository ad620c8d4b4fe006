package doublewrite

const (
	// BatchBytesMax limits the total size of the pages in one batch. It balances the sync that each
	// batch costs against the batch's memory.
	BatchBytesMax = 8 << 20
	// FileBytesMin is the preallocated size of an image file. It lets a flush proceed on a full
	// disk, in smaller batches.
	FileBytesMin = 256 << 10
)
