package values

import (
	"iter"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// getSealed implements Get for an encrypted database.
func (v *View) getSealed(key string) (CompareExchange, bool, error) {
	s, err := v.sealer()
	if err != nil {
		return CompareExchange{}, false, err
	}
	row, ok, err := v.exchange.Get(v.tx, valueKey(v.databaseID, s.sealName(key)))
	if err != nil || !ok {
		return CompareExchange{}, false, err
	}
	value, err := decodeExchange(&row)
	if err == nil {
		err = value.open(s)
	}
	return value, true, err
}

// listSealed implements List for an encrypted database. The rows of such a database are ordered by
// their sealed keys, so listSealed has to decrypt the keys and sort them.
func (v *View) listSealed(prefix string) iter.Seq2[CompareExchange, error] {
	sealedKeys := func(yield func(string, error) bool) {
		for value, err := range v.listStored("") {
			if !yield(value.Key, err) {
				return
			}
		}
	}
	return func(yield func(CompareExchange, error) bool) {
		for name, err := range v.sortedNames(sealedKeys, unicode15.ToLower(prefix)) {
			var value CompareExchange
			if err == nil {
				value, _, err = v.getSealed(name)
			}
			if !yield(value, err) || err != nil {
				return
			}
		}
	}
}

// listSealedIdentities implements Identities for an encrypted database. It yields the names
// decrypted, and in lower case.
func (v *View) listSealedIdentities() iter.Seq2[Identity, error] {
	sealedNames := func(yield func(string, error) bool) {
		for identity, err := range v.storedIdentities() {
			if !yield(identity.Name, err) {
				return
			}
		}
	}
	return func(yield func(Identity, error) bool) {
		for name, err := range v.sortedNames(sealedNames, "") {
			identity := Identity{Name: name}
			if err == nil {
				identity, err = v.getSealedIdentity(name)
			}
			if !yield(identity, err) || err != nil {
				return
			}
		}
	}
}

// getSealedIdentity returns the identity of an encrypted database that has the given plaintext
// name. The identity must exist.
func (v *View) getSealedIdentity(name string) (Identity, error) {
	s, err := v.sealer()
	if err != nil {
		return Identity{}, err
	}
	b, _, err := treeValue(v.tx, identitiesTree, valueKey(v.databaseID, s.sealName(name)))
	if err != nil {
		return Identity{}, err
	}
	identity, err := decodeIdentity(b)
	identity.Name = name
	return identity, err
}

// sortedNames opens the sealed names, and yields the ones that start with prefix in sorted order.
// prefix must be in lower case. To bound memory, it makes repeated passes over all names, each of
// which finds the next SealedNamesMax. The sequence stops at the first error.
func (v *View) sortedNames(sealed iter.Seq2[string, error], prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for last := ""; ; {
			names, err := v.nextNames(sealed, prefix, last)
			if err != nil {
				yield("", err)
				return
			}
			for _, name := range names {
				if !yield(name, nil) {
					return
				}
			}
			if len(names) < SealedNamesMax {
				return
			}
			last = names[len(names)-1]
		}
	}
}

// nextNames makes one pass, and returns the first SealedNamesMax matching names that sort after
// last.
func (v *View) nextNames(sealed iter.Seq2[string, error], prefix, last string) ([]string, error) {
	s, err := v.sealer()
	if err != nil {
		return nil, err
	}
	var names []string
	sortAndTruncate := func() {
		slices.Sort(names)
		names = names[:min(len(names), SealedNamesMax)]
	}
	for sealedName, err := range sealed {
		if err != nil {
			return nil, err
		}
		name, err := s.openName(sealedName)
		if err != nil {
			return nil, err
		}
		if name <= last || !strings.HasPrefix(name, prefix) {
			continue
		}
		if names = append(names, name); len(names) == 2*SealedNamesMax {
			sortAndTruncate()
		}
	}
	sortAndTruncate()
	return names, nil
}

// openTransaction decrypts a transaction in place, if the database is encrypted.
func (v *View) openTransaction(t *PendingTransaction) error {
	if v.sealer == nil {
		return nil
	}
	s, err := v.sealer()
	if err != nil {
		return err
	}
	if t.WriteSet != nil {
		return t.WriteSet.open(s)
	}
	for i := range t.Documents {
		if err := t.Documents[i].open(s); err != nil {
			return err
		}
	}
	return nil
}
