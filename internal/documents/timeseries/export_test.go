package timeseries

// Layout holds the offset of each field, for the test that compares them with
// docs/format/timeseries.md.
var Layout = map[string]int{
	"version": versionOff, "columns": columnsOff, "entries": entriesOff, "live": liveOff, "start": startOff, "span": spanOff,
	"step": stepOff, "last values": lastValuesOff, "last tag": lastTagOff, "tags": tagsOff, "bits": bitsOff, "head": headBytes,
	"last round": lastRoundOff, "greatest round": greatestRoundOff, "head of version 2": roundsHeadBytes,
	"first value": firstOff, "last value": lastOff, "least value": leastOff, "greatest value": greatestOff, "sum": sumOff,
	"values": countOff, "leading": leadingOff, "width": widthOff, "column": columnBytes,
}

// Widths holds the bit widths of time and decimal steps, keyed by their names in that document.
var Widths = map[string][]int{"time": timeBits[:], "units": unitBits[:]}
