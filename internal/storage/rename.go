package storage

import "fmt"

// Rename renames the structure oldName to newName. It does nothing if oldName does not exist. It
// returns a *NameError if newName is invalid, and a *NameTakenError if newName already exists.
func (tx *WriteTx) Rename(from, to string) error {
	if len(to) == 0 || len(to) > NameBytesMax {
		return &NameError{Bytes: len(to)}
	}
	if err := tx.updateCatalog(); err != nil {
		return err
	}
	s, err := tx.structure(from)
	if err != nil || s == nil {
		return tx.w.setErr(err)
	}
	taken, err := tx.structure(to)
	if err != nil {
		return tx.w.setErr(err)
	}
	if taken != nil {
		return &NameTakenError{Name: to}
	}
	tx.w.dropHandle(from)
	tx.w.dropHandle(to)
	if _, err := tx.w.catalog.Delete([]byte(from)); err != nil {
		return tx.w.setErr(err)
	}
	return tx.w.setErr(tx.w.catalog.Put([]byte(to), appendStructure(nil, *s)))
}

// NameTakenError reports that the new name in a Rename belongs to another structure.
type NameTakenError struct{ Name string }

func (e *NameTakenError) Error() string { return fmt.Sprintf("the name %q is taken", e.Name) }
