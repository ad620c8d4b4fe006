package client

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// A ChangeKind describes how a document or one of its properties has changed.
type ChangeKind string

// The kinds of change that [Session.WhatChanged] reports.
const (
	Added   ChangeKind = "added"
	Changed ChangeKind = "changed"
	Removed ChangeKind = "removed"
)

// A FieldChange describes one changed property of a document.
type FieldChange struct {
	Path     string // such as "Address.City", "Lines[2].Product" or "@metadata.Note"
	Kind     ChangeKind
	Old, New json.RawMessage // Old is nil for an added property, New for a removed one
}

// A DocumentChange describes an unsaved change to one document.
type DocumentChange struct {
	ID     string // as returned by Session.ID
	Kind   ChangeKind
	Fields []FieldChange // set only if Kind is Changed
}

// HasChanges reports whether the session has unsaved changes.
func (s *Session) HasChanges() (bool, error) {
	if len(s.deletes)+len(s.deferred) > 0 {
		return true, nil
	}
	for _, e := range s.entities {
		changed, err := e.changed()
		if changed || err != nil {
			return changed, err
		}
	}
	return false, nil
}

// HasChanged reports whether doc, which the session must track, is new, modified or marked for
// deletion.
func (s *Session) HasChanged(doc any) (bool, error) {
	e, err := s.lookupEntity(doc)
	if err != nil {
		return false, err
	}
	return e.changed()
}

// WhatChanged returns the unsaved changes of the session. Changes to tracked documents come first,
// followed by deletions by ID.
//
// Each queued command, such as a patch or a change to an attachment, counter or compare-exchange
// value, is listed last, as a change of kind [Changed] without Fields.
func (s *Session) WhatChanged() ([]DocumentChange, error) {
	var changes []DocumentChange
	for _, e := range s.entities {
		change, err := e.describeChange()
		if err != nil {
			return nil, err
		}
		if change.Kind != "" {
			changes = append(changes, change)
		}
	}
	for _, d := range s.deletes {
		changes = append(changes, DocumentChange{ID: d.id, Kind: Removed})
	}
	for _, cmd := range s.deferred {
		changes = append(changes, DocumentChange{ID: cmd.id, Kind: Changed})
	}
	return changes, nil
}

// changed reports whether e must be included in the next save.
func (e *entity) changed() (bool, error) {
	if e.isNew || e.deleted {
		return true, nil
	}
	text, metadata, err := e.marshal()
	if err != nil {
		return false, err
	}
	return !bytes.Equal(text, e.baseline) || !bytes.Equal(metadata, e.metadataBaseline), nil
}

// marshal returns the current value and metadata of e as JSON.
func (e *entity) marshal() (text, metadata []byte, err error) {
	if text, err = e.conventions.marshal(e.doc); err != nil {
		return nil, nil, &DecodeError{e.id, err}
	}
	if metadata, err = e.metadata.marshalForSave(); err != nil {
		return nil, nil, &DecodeError{e.id, err}
	}
	return text, metadata, nil
}

// describeChange returns the unsaved change to e. Its Kind is empty if there is none.
func (e *entity) describeChange() (DocumentChange, error) {
	change := DocumentChange{ID: e.id}
	switch {
	case e.deleted:
		change.Kind = Removed
		return change, nil
	case e.isNew:
		change.Kind = Added
		return change, nil
	}
	text, metadata, err := e.marshal()
	if err != nil {
		return change, err
	}
	if change.Fields, err = appendFieldChanges(nil, "", e.baseline, text); err != nil {
		return change, err
	}
	if change.Fields, err = appendFieldChanges(change.Fields, metaKey, e.metadataBaseline, metadata); err != nil {
		return change, err
	}
	if len(change.Fields) > 0 {
		change.Kind = Changed
	}
	return change, nil
}

// appendFieldChanges appends the differences between two JSON texts to fields, adding prefix to
// their paths.
func appendFieldChanges(fields []FieldChange, prefix string, before, after []byte) ([]FieldChange, error) {
	differences, err := jsonedit.Differences(before, after)
	if err != nil {
		return nil, err
	}
	for _, d := range differences {
		f := FieldChange{Path: strings.Trim(prefix+"."+d.Path, "."), Kind: Changed, Old: d.Old, New: d.New}
		switch {
		case d.Old == nil:
			f.Kind = Added
		case d.New == nil:
			f.Kind = Removed
		}
		fields = append(fields, f)
	}
	return fields, nil
}
