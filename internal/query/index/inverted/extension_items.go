package inverted

import "bytes"

// Rows may belong to extension items of a document, such as one of its counters. Each item is put
// and deleted on its own, so that changing it rewrites only its own rows. The ID of an item is the
// document ID, a zero byte, and a suffix that identifies the item. Search results report only
// document IDs. An index holds either documents or extension items, never both.

// trimItemSuffix returns the document ID: id without the suffix of an extension item.
func trimItemSuffix(id []byte) []byte {
	document, _, _ := bytes.Cut(id, []byte{0})
	return document
}

// hasExtensionItems reports whether the rows belong to extension items.
func (r *Reader) hasExtensionItems() (bool, error) {
	c := r.ids.Cursor()
	return c.First() && bytes.IndexByte(c.Key(), 0) >= 0, c.Err()
}

// appendDocumentRows appends the rows of a document, or of all its extension items. id must be
// lowercase.
func (r *Reader) appendDocumentRows(dst []uint32, id []byte) ([]uint32, error) {
	stored, ok, err := r.ids.Get(id)
	if err != nil {
		return dst, err
	}
	if ok {
		return appendRows(dst, stored)
	}
	prefix := append(bytes.Clone(id), 0)
	c := r.ids.Cursor()
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
		if dst, err = appendRows(dst, c.Value()); err != nil {
			return dst, err
		}
	}
	return dst, c.Err()
}

// rowsOfMultiRowDocuments returns the rows whose documents may have other rows. In an index on
// counters or time series these are all rows, because the index does not record which documents
// have several items.
func (s *searcher) rowsOfMultiRowDocuments() (rowSet, error) {
	extensions, err := s.hasExtensionItems()
	switch {
	case err != nil:
		return rowSet{}, err
	case extensions:
		return s.evalQuery(All{})
	case s.RowCount() == s.DocumentCount():
		return rowSet{}, nil
	}
	return s.rowsWithMeta(markMultiValued, metaField)
}
