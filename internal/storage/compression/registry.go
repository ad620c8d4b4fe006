package compression

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// keyBytesMax is the length of the longest registry key.
const keyBytesMax = 1 + zdict.NameBytesMax

// loadDictionary returns a registered dictionary. Its Bytes point into a page of tx.
func loadDictionary(tx storage.Tx, id uint32) (d zdict.Dictionary, found bool, err error) {
	var key [1 + idBytes]byte
	record, found, err := registryValue(tx, appendDictionaryKey(key[:0], id))
	if err != nil || !found {
		return d, false, err
	}
	if d, err = zdict.DecodeDictionary(record); err != nil {
		return d, false, err
	}
	if d.ID != id {
		return d, false, &CorruptError{Dictionary: id, Reason: "its record belongs to another dictionary"}
	}
	return d, true, nil
}

// loadCurrentID returns the ID of the dictionary for new values of name, or 0 if there is none.
func loadCurrentID(tx storage.Tx, name string) (uint32, error) {
	var key [keyBytesMax]byte
	value, found, err := registryValue(tx, appendNameKey(key[:0], name))
	if err != nil || !found {
		return 0, err
	}
	return decodeID(value)
}

// loadNextID returns the lowest ID that is above all IDs ever registered, which is 1 if none has
// been.
func loadNextID(tx storage.Tx) (uint32, error) {
	value, found, err := registryValue(tx, []byte(stateKey))
	if err != nil || !found {
		return 1, err
	}
	return decodeState(value)
}

// loadUsage returns the reference count of dictionary id and the transaction that registered it.
// found is false if the dictionary is not registered.
func loadUsage(tx storage.Tx, id uint32) (u usage, found bool, err error) {
	tree, found := tx.FixedTree(usageTree)
	if !found {
		return u, false, nil
	}
	value, found, err := tree.Get(uint64(id))
	if err != nil || !found {
		return u, false, err
	}
	if len(value) != usageBytes {
		return u, false, &CorruptError{Dictionary: id, Reason: "its count does not have 16 bytes"}
	}
	return decodeUsage(value), true, nil
}

func registryValue(tx storage.Tx, key []byte) (value []byte, found bool, err error) {
	tree, found := tx.Tree(registryTree)
	if !found {
		return nil, false, nil
	}
	return tree.Get(key)
}

// registeredDictionaries yields the registered dictionaries in ID order. Their Bytes point into
// pages of tx. It yields an error for a corrupt dictionary and continues; after an error from the
// tree itself, it stops.
func registeredDictionaries(tx storage.Tx) iter.Seq2[zdict.Dictionary, error] {
	return func(yield func(zdict.Dictionary, error) bool) {
		tree, found := tx.Tree(registryTree)
		if !found {
			return
		}
		c := tree.Cursor()
		for ok := c.Seek([]byte{dictionaryKey}); ok && c.Key()[0] == dictionaryKey; ok = c.Next() {
			value := c.Value()
			if c.Err() != nil {
				break
			}
			if !yield(zdict.DecodeDictionary(value)) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(zdict.Dictionary{}, err)
		}
	}
}

// register adds d to the registry with a reference count of zero, and makes it the dictionary for
// new values of its name.
func register(tx *storage.WriteTx, d zdict.Dictionary) error {
	next, err := loadNextID(tx)
	if err != nil {
		return err
	}
	tree, err := tx.WriteTree(registryTree)
	if err != nil {
		return err
	}
	if err := tree.Put(appendDictionaryKey(nil, d.ID), zdict.AppendDictionary(nil, d)); err != nil {
		return err
	}
	id := appendDictionaryKey(nil, d.ID)[1:]
	if err := tree.Put(appendNameKey(nil, d.Name), id); err != nil {
		return err
	}
	if err := tree.Put([]byte(stateKey), appendState(nil, max(next, d.ID+1))); err != nil {
		return err
	}
	usages, err := tx.WriteFixedTree(usageTree, usageBytes)
	if err != nil {
		return err
	}
	return usages.Put(uint64(d.ID), appendUsage(nil, usage{registeredTx: tx.ID()}))
}

// adjustRefCount adds delta to the reference count of dictionary id.
func adjustRefCount(tx *storage.WriteTx, id uint32, delta int64) error {
	usages, err := tx.WriteFixedTree(usageTree, usageBytes)
	if err != nil {
		return err
	}
	stored, found, err := usages.Get(uint64(id))
	if err != nil {
		return err
	}
	if !found {
		return &zdict.UnknownDictionaryError{ID: id}
	}
	u := decodeUsage(stored)
	if int64(u.refCount)+delta < 0 {
		return &CorruptError{Dictionary: id, Reason: "more values were released than were compressed with it"}
	}
	u.refCount += uint64(delta)
	var buf [usageBytes]byte
	return usages.Put(uint64(id), appendUsage(buf[:0], u))
}

// dropUnused removes the dictionaries that have no references and are not current, and returns
// their count.
func dropUnused(tx *storage.WriteTx) (int, error) {
	unused, err := listUnused(tx)
	if err != nil || len(unused) == 0 {
		return 0, err
	}
	tree, err := tx.WriteTree(registryTree)
	if err != nil {
		return 0, err
	}
	usages, err := tx.WriteFixedTree(usageTree, usageBytes)
	if err != nil {
		return 0, err
	}
	for _, id := range unused {
		if _, err := tree.Delete(appendDictionaryKey(nil, id)); err != nil {
			return 0, err
		}
		if _, err := usages.Delete(uint64(id)); err != nil {
			return 0, err
		}
	}
	return len(unused), nil
}

// listUnused returns the IDs of the dictionaries that dropUnused would remove.
func listUnused(tx storage.Tx) ([]uint32, error) {
	var unused []uint32
	for d, err := range registeredDictionaries(tx) {
		if err != nil {
			return nil, err
		}
		current, err := loadCurrentID(tx, d.Name)
		if err != nil {
			return nil, err
		}
		u, found, err := loadUsage(tx, d.ID)
		if err != nil {
			return nil, err
		}
		if found && u.refCount == 0 && current != d.ID {
			unused = append(unused, d.ID)
		}
	}
	return unused, nil
}
