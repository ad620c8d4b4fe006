package table

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage"
)

// countStride is the number of entries that CountPrefix initially skips at once, which spans a few
// leaves. CountPrefix halves the stride whenever a skip would pass the last key with the prefix.
const countStride = 1024

// CountPrefix counts the rows whose keys in the index start with prefix and are at least startKey,
// which must not sort before prefix. It reads no rows. It stops once the count reaches limit, and
// the result may then exceed limit by less than countStride.
func (t *Table) CountPrefix(tx storage.Tx, index string, prefix, startKey []byte, limit int64) (int64, error) {
	tree, ok := tx.Tree(t.mustFindIndex(index).tree)
	if !ok {
		return 0, nil
	}
	c := tree.Cursor()
	if !c.Seek(startKey) || !bytes.HasPrefix(c.Key(), prefix) {
		return 0, c.Err()
	}
	n := int64(1)
	for stride := countStride; stride > 0 && n < limit; {
		probe := c
		if probe.Skip(stride, 1) && bytes.HasPrefix(probe.Key(), prefix) {
			c, n = probe, n+int64(stride)
			continue
		}
		if err := probe.Err(); err != nil {
			return 0, err
		}
		stride /= 2
	}
	return n, nil
}
