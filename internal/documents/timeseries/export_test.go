package timeseries

// Layout holds the offset of each field, for the test that compares them with
// docs/format/timeseries.md.
var Layout = map[string]int{
	"version": versionOff, "columns": columnsOff, "entries": entriesOff, "live": liveOff, "start": startOff, "span": spanOff,
	"step": stepOff, "last values": lastValuesOff, "last tag": lastTagOff, "tags": tagsOff, "bits": bitsOff, "head": headerBytes,
	"last round": lastRoundOff, "greatest round": maxRoundOff, "head of version 2": roundsHeaderBytes,
	"first value": firstOff, "last value": lastOff, "least value": minOff, "greatest value": maxOff, "sum": sumOff,
	"values": countOff, "leading": leadingOff, "width": widthOff, "column": columnBytes,
}

// Widths holds the bit widths of time and decimal steps, keyed by their names in that document.
var Widths = map[string][]int{"time": timeBits[:], "units": unitBits[:]}
