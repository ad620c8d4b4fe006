package bulkinsert

const (
	// CommandBytesMax limits one command. It allows for the largest document, which may contain a
	// lot of white space, and the rest of the command.
	CommandBytesMax = 257 << 20

	// bufferBytes is the initial size of the read buffer. The buffer grows to hold a larger
	// command.
	bufferBytes = 128 << 10

	// retainedBufferBytesMax is the largest buffer that is kept after the large command that needed
	// it has been consumed.
	retainedBufferBytesMax = 4 << 20

	// emptyReadsMax is the number of consecutive reads without data or error after which the
	// underlying reader is considered broken.
	emptyReadsMax = 100
)
