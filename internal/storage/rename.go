package storage

import "fmt"

// Rename renames the structure oldName to newName. It does nothing if oldName does not exist. It
// returns an error of kind fault.Invalid if newName is invalid, and a *NameTakenError if newName
// already exists.
func (tx *WriteTx) Rename(oldName, newName string) error {
	if len(newName) == 0 || len(newName) > NameBytesMax {
		return invalidName(len(newName))
	}
	if err := tx.updateCatalog(); err != nil {
		return err
	}
	s, err := tx.structure(oldName)
	if err != nil || s == nil {
		return tx.w.setErr(err)
	}
	existing, err := tx.structure(newName)
	if err != nil {
		return tx.w.setErr(err)
	}
	if existing != nil {
		return &NameTakenError{Name: newName}
	}
	tx.w.dropHandle(oldName)
	tx.w.dropHandle(newName)
	if _, err := tx.w.catalog.Delete([]byte(oldName)); err != nil {
		return tx.w.setErr(err)
	}
	return tx.w.setErr(tx.w.catalog.Put([]byte(newName), appendStructure(nil, *s)))
}

// NameTakenError reports that the new name in a Rename belongs to another structure.
type NameTakenError struct{ Name string }

func (e *NameTakenError) Error() string { return fmt.Sprintf("the name %q is taken", e.Name) }
