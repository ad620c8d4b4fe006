package dump

import "encoding/binary"

// AppendHashInput appends the bytes that identify the content of item, which must be the item that
// Next returned last. For CSV, these are the cells of the row, each preceded by its length,
// regardless of quoting, types and column names. For other formats, they are the item's JSON text.
//
// The importer hashes these bytes to generate document IDs that are the same in a repeated import,
// so the bytes must not change between releases.
func (r *Reader) AppendHashInput(dst []byte, item *Item) []byte {
	table, ok := r.decoder.(*csvDecoder)
	if !ok {
		return append(dst, item.Doc.Text()...)
	}
	if r.sheet != nil { // Equal rows of different sheets are different documents.
		dst = append(append(dst, r.sheet.name...), 0)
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
