package compression

import "github.com/rookerydb/rookery/internal/storage"

// CopyParts returns the parts that copy the registry into another environment; see storage.Copy.
// Compressed values are copied unchanged.
func CopyParts() []storage.Part {
	return []storage.Part{storage.TreePart(registryTree), usagePart{}}
}

// usagePart copies the usage records, which hold each dictionary's reference count and the
// transaction that registered it. Transaction IDs start over in the new environment, and
// Service.decoder rejects a dictionary that was registered after the reader's snapshot. Every
// dictionary is therefore marked as registered by the copying transaction, which is safe because
// the new environment is not read until it is complete. There are at most dictionariesMax entries,
// which fit into one batch.
type usagePart struct{}

func (usagePart) Names() []string { return []string{usageTree} }

func (usagePart) Entries(src storage.Tx) uint64 {
	tree, _ := src.FixedTree(usageTree)
	return tree.Entries()
}

func (usagePart) Copy(b *storage.Batch) (done bool, err error) {
	src, _ := b.From.FixedTree(usageTree)
	dst, err := b.To.WriteFixedTree(usageTree, usageBytes)
	if err != nil {
		return false, err
	}
	c := src.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		u := decodeUsage(c.Value())
		u.registeredTx = b.To.ID()
		if err := dst.Put(c.Key(), appendUsage(nil, u)); err != nil {
			return false, err
		}
		b.Count()
	}
	return true, c.Err()
}
