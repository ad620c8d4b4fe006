package runs

import "github.com/rookerydb/rookery/internal/storage"

// Check decodes the sort in tx, if there is one, and calls visit for each stored record, run by
// run. That may include records that have already been merged. It returns the first error.
func Check(tx storage.Tx, visit func(key, value []byte) error) error {
	tree, ok := tx.Tree(treeName)
	if !ok {
		return nil
	}
	if _, err := loadState(tree); err != nil {
		return err
	}
	var d decoder
	var previousRun runID
	var previousSegment uint32
	cursor := tree.Cursor()
	for ok := cursor.Seek(appendSegmentKey(nil, 0, 0)); ok; ok = cursor.Next() {
		run, segment, err := decodeSegmentKey(cursor.Key())
		switch {
		case err != nil:
			return err
		case run != previousRun:
			d.key = d.key[:0]
		case segment != previousSegment+1:
			return corruptError("a segment is missing")
		}
		previousRun, previousSegment = run, segment
		for d.rest = cursor.Value(); len(d.rest) > 0; {
			if err := d.next(); err != nil {
				return err
			}
			if err := visit(d.key, d.value); err != nil {
				return err
			}
		}
	}
	return cursor.Err()
}
