package docstore

import "github.com/rookerydb/rookery/internal/documents/changes"

// RecordChangesTo makes every Put and Delete append a change event to list, including the writes
// that other methods of the store make. nil stops the recording. The events of a transaction that
// is rolled back remain in the list. Only the writer may call it.
func (s *Store) RecordChangesTo(list *[]changes.Change) { s.events = list }

// RecordChange appends an event to the list set by RecordChangesTo, if there is one. It is for code
// that writes extensions.
func (s *Store) RecordChange(c changes.Change) {
	if s.events != nil {
		*s.events = append(*s.events, c)
	}
}
