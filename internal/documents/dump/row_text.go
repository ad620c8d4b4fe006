package dump

import "encoding/binary"

// AppendRow appends what tells the item that Next returned last from other items. Of a table these are the row's cells, whatever their quotes, types and names.
// IDs are derived from it, so it must stay the same from release to release.
func (r *Reader) AppendRow(dst []byte, item *Item) []byte {
	table, ok := r.decode.(*csvDecoder)
	if !ok {
		return append(dst, item.Doc.Text()...)
	}
	cells := table.row.cells
	for len(cells) > 0 && len(cells[len(cells)-1]) == 0 { // spreadsheets add and drop them
		cells = cells[:len(cells)-1]
	}
	for _, cell := range cells {
		dst = append(binary.AppendUvarint(dst, uint64(len(cell))), cell...)
	}
	return dst
}
