package section

import "github.com/rookerydb/rookery/internal/storage/page"

// Fields returns the offset and length of each field in format.go, keyed by its name in
// docs/internals/format/section.md. The fields "offset" and "length" are relative to a slot, and
// all others to the page.
func Fields() map[string][2]int {
	return map[string][2]int{
		"first free": {firstFreeOff, 2},
		"rows":       {rowsOff, 2},
		"slots":      {slotsOff, slotBytes},

		"offset": {0, 2},
		"length": {slotLengthOff, 2},

		"pages":              {pagesOff, 2},
		"made":               {createdOff, 2},
		"listed":             {listLevelOff, 1},
		"next":               {nextOff, 8},
		"previous":           {previousOff, 8},
		"next with room":     {nextInListOff, 8},
		"previous with room": {prevInListOff, 8},
		"levels":             {levelsOff, SectionPagesMax - 1},
	}
}

// SamplePage returns a data page with rows in slots 0 and 2, and a free slot between them.
func SamplePage() []byte {
	p := make([]byte, page.SizeBytes)
	d := initDataPage(p, 9, 3)
	for i, cell := range []string{"first", "gone", "third"} {
		_, buf, _ := d.allocCell(len(cell))
		copy(buf, cell)
		if i == 2 {
			d.remove(1)
		}
	}
	return p
}
