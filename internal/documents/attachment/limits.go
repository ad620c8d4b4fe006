package attachment

// Limits on names and content types. Exceeding one is an error of kind TooLarge.
const (
	// NameBytesMax limits the length of a name. The lower-case form can be 50% longer, and must fit
	// into an index key after the longest document ID.
	NameBytesMax = 512
	// ContentTypeBytesMax limits the length of a content type, which is returned in an HTTP header.
	ContentTypeBytesMax = 512
)
