package xlsx

const (
	// MemoryBytesMax limits the compressed file and its shared strings together, to a quarter of
	// the memory of a small server.
	MemoryBytesMax = 128 << 20

	// directoryBytesMax limits the ZIP directory, which archive/zip loads completely.
	directoryBytesMax = 2 << 20
	// tokenBytesMax limits an XML token and the text of a cell. Excel allows 32,767 characters.
	tokenBytesMax = 1 << 20
	// rowBytesMax limits the text of a row, whose cells may all refer to one long shared string.
	rowBytesMax = 8 << 20
	// listPartBytesMax limits the uncompressed parts that list sheets, relationships and styles.
	listPartBytesMax = 32 << 20
	// sheetsMax limits the sheets, each of which is opened to find out whether it is empty.
	sheetsMax = 4096
	// rowsMax, columnsMax and formatBytesMax are Excel's own limits; the last is 255 characters.
	rowsMax        = 1 << 20
	columnsMax     = 1 << 14
	formatBytesMax = 4 * 255

	// blockBytes is the unit in which a blockBuffer grows.
	blockBytes = 64 << 10
)

const (
	// tablesMax limits the tables of a sheet that can be selected, and tablePartBytesMax the declaration
	// of one, which takes about 150 bytes for each column.
	tablesMax         = 64
	tablePartBytesMax = 512 << 10
)
