package attachment

// Limits on names and content types. Exceeding one is an error of kind TooLarge.
const (
	// NameBytesMax limits the length of a name. In UTF-8, the lower-case form of a name can be 50%
	// longer, and it must fit into the table's primary key after the longest document ID.
	NameBytesMax = 512
	// ContentTypeBytesMax limits the length of a content type, which is returned in an HTTP header.
	ContentTypeBytesMax = 512
)
