package timeseries

// Layout holds the offset of each field of the header and of a column block, and the sizes of those
// parts. The keys are the names that docs/internals/format/timeseries.md uses, and
// TestFormat_MatchesDocumentation compares the two.
var Layout = map[string]int{
	"version": versionOff, "columns": columnsOff, "entries": entriesOff, "live": liveOff, "start": startOff, "span": spanOff,
	"step": stepOff, "last values": lastValuesOff, "last tag": lastTagOff, "tags": tagsOff, "bits": bitsOff, "head": headerBytes,
	"last round": lastRoundOff, "greatest round": maxRoundOff, "head of version 2": roundsHeaderBytes,
	"first value": firstOff, "last value": lastOff, "least value": minOff, "greatest value": maxOff, "sum": sumOff,
	"values": countOff, "leading": leadingOff, "width": widthOff, "column": columnBytes,
}

// Widths holds the bit widths of time steps and decimal steps, keyed by their names in
// docs/internals/format/timeseries.md.
var Widths = map[string][]int{"time": timeBits[:], "units": unitBits[:]}
