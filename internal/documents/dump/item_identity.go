package dump

import "encoding/binary"

// AppendRow appends the bytes that identify the content of the item that Next returned last. For
// CSV, these are the row's cells, regardless of quoting, types and column names. IDs are derived
// from the result, so it must not change between releases.
func (r *Reader) AppendRow(dst []byte, item *Item) []byte {
	table, ok := r.decoder.(*csvDecoder)
	if !ok {
		return append(dst, item.Doc.Text()...)
	}
	cells := table.row.cells
	for len(cells) > 0 && len(cells[len(cells)-1]) == 0 { // spreadsheets add and drop trailing empty cells
		cells = cells[:len(cells)-1]
	}
	for _, cell := range cells {
		dst = append(binary.AppendUvarint(dst, uint64(len(cell))), cell...)
	}
	return dst
}
