package docstore

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A Conversion gives the bodies of documents the compact format while storage.Copy copies a store.
type Conversion struct {
	store  *Store
	bodies *compression.Conversion
	// savedBytes holds, by collection key, how much smaller the bodies have become.
	savedBytes map[string]int64

	plain, stored []byte
	fields        [documentFields][]byte
}

// BeginConversion trains dictionaries on the documents in source, whose compression service the caller
// must not use otherwise. It calls stop before each collection, and returns its error.
func BeginConversion(source *storage.Env, service *compression.Service, stop func() error) (*Conversion, error) {
	c := &Conversion{store: newBodyReader(service), bodies: service.BeginConversion(), savedBytes: map[string]int64{}}
	return c, source.View(func(tx *storage.ReadTx) error {
		tree, ok := tx.Tree(collectionsTree)
		if !ok {
			return nil
		}
		cursor := tree.Cursor()
		for ok := cursor.First(); ok; ok = cursor.Next() {
			_, collection, err := decodeCollection(cursor.Key(), cursor.Value())
			if name := c.store.compactName(collection); err == nil && name != "" {
				err = c.bodies.Train(name)
			}
			if err := cmp.Or(err, stop()); err != nil {
				return err
			}
		}
		return cursor.Err()
	})
}

// ReplacePart replaces the part that copies the documents with one that converts them.
func (c *Conversion) ReplacePart(parts []storage.Part) {
	i := slices.IndexFunc(parts, func(p storage.Part) bool { return slices.Contains(p.Names(), documentsTable) })
	parts[i] = c.store.documents.RewritingPart(c.rewrite)
}

func (c *Conversion) rewrite(from storage.Tx, row *table.Row) (_ [][]byte, err error) {
	old := row.Field(fieldData)
	if !isConvertible(old) {
		return nil, nil
	}
	if c.plain, err = c.store.appendBody(c.plain[:0], from, old); err != nil {
		return nil, err
	}
	if c.stored, err = c.bodies.Encode(c.stored[:0], c.store.compactName(row.Field(fieldCollection)), c.plain); err != nil {
		return nil, err
	}
	for i := range c.fields {
		c.fields[i] = row.Field(i)
	}
	c.fields[fieldData] = c.plain
	if zdict.IsCompressed(c.stored) {
		c.fields[fieldData] = c.stored
	}
	if saved := len(old) - len(c.fields[fieldData]); saved != 0 {
		c.savedBytes[c.store.names.intern(row.Field(fieldCollectionKey))] += int64(saved)
	}
	dictionary, _, err := inspectBody(old)
	c.bodies.Release(dictionary)
	return c.fields[:], err
}

// Finish updates the dictionaries and the sizes of the collections in the complete copy.
func (c *Conversion) Finish(target *storage.Env) error {
	if err := c.bodies.Finish(target); err != nil {
		return err
	}
	return target.Update(func(tx *storage.WriteTx) error {
		var w write
		w.store, w.tx = c.store, tx
		for key, saved := range c.savedBytes {
			if err := w.addCollectionCounts([]byte(key), nil, counts{documentBytes: -saved, savedBytes: saved}); err != nil {
				return err
			}
		}
		return nil
	})
}
