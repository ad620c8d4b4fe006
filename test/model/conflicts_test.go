package model_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// This file models documents that other replicas have written concurrently.

// remoteKey identifies the writes of one other replica to one document.
type hearing struct{ key, copy string }

// modelConflict is a document in conflict. Its document has the extensions, and the text of the
// version that was local.
type dispute struct {
	owner    *owner
	versions []version
}

// modelVersion is one conflicting version of a document.
type version struct {
	copy    string // the replica that wrote it; empty for this one
	text    string // empty for a delete
	version int    // identifies the write, as in revisions; negative for the number of a remote write
}

func (e *estate) inConflict(id string) bool { return e.conflicts[strings.ToLower(id)] != nil }

// remoteWrite is a write by another replica. Sending it again sends the same data. An empty text is
// a delete.
type rumour struct {
	number         int // the sequence number among all remote writes
	id, copy, text string
}

// addConflict draws a remote write: usually a new one, and sometimes a repeat of the last.
func (a *author) hear() act {
	if a.IntN(4) > 0 || a.heard.number == 0 {
		id, collection := a.id()
		a.heard = rumour{number: a.heard.number + 1, id: id, copy: pick(a, "B", "C")}
		if a.IntN(4) > 0 {
			a.heard.text = a.text(collection)
		}
	}
	one := a.heard
	v := docstore.Version{Deleted: one.text == "", Document: docstore.Document{
		ID: one.id, Collection: collectionOf(one.id), ChangeVector: fmt.Sprintf("%s:%d-%s123456789012345678901", one.copy, one.number, one.copy),
		LastModified: time.Unix(1_600_000_000, 0),
	}}
	if !v.Deleted {
		v.Data = putCommand(one.id, one.text, docstore.Any()).In.Data
	}
	cmd := &database.AddConflict{In: v}
	return act{what: fmt.Sprintf("remote write of %s, deleted %v, from %s", one.id, v.Deleted, v.ChangeVector), cmd: cmd, apply: func(e *estate) error {
		if added := e.hear(one); added != cmd.Added {
			return fmt.Errorf("it was added: %v, want %v", cmd.Added, added)
		}
		return nil
	}}
}

// addConflict adds a conflicting version, unless it is already known or nothing is stored under its
// ID.
func (e *estate) hear(one rumour) (added bool) {
	key := strings.ToLower(one.id)
	d, c := e.documents[key], e.conflicts[key]
	deleted, wasDeleted := e.tombstones[key]
	from := hearing{key, one.copy}
	if d == nil && c == nil && !wasDeleted || one.number <= e.heard[from] {
		return false
	}
	e.heard[from] = one.number
	switch {
	case d != nil:
		c = &dispute{owner: d, versions: []version{{text: d.text, version: d.version}}}
	case wasDeleted:
		c = &dispute{owner: newOwner(deleted, collectionOf(deleted)), versions: []version{{}}}
	}
	delete(e.documents, key)
	delete(e.tombstones, key)
	e.conflicts[key] = c
	e.writes++
	c.versions = slices.DeleteFunc(c.versions, func(old version) bool { return old.copy == one.copy })
	c.versions = append(c.versions, version{copy: one.copy, text: one.text, version: -one.number})
	return true
}

// resolveConflict ends a conflict, as every write does. The versions become revisions, and the next
// version inherits the extensions.
func (e *estate) decide(key string) (wasInConflict bool) {
	c := e.conflicts[key]
	if c == nil {
		return false
	}
	delete(e.conflicts, key)
	e.documents[key] = c.owner
	if e.forgetful {
		return true
	}
	c.owner.revised = true
	for _, v := range c.versions {
		known := slices.ContainsFunc(e.revisions[key], func(r past) bool { return r.version == v.version })
		if v.text == "" || known {
			continue
		}
		was := newOwner("", "")
		if v.copy == "" {
			was = c.owner.clone()
		}
		was.text, was.version = v.text, v.version
		e.revisions[key] = append(e.revisions[key], was.past())
	}
	return true
}

func (c *dispute) string() string {
	var b strings.Builder
	fmt.Fprintf(&b, "conflict about %s in %s\n", c.owner.id, c.owner.collection)
	for _, v := range c.versions {
		fmt.Fprintf(&b, "  version %s\n", versionText(v.text))
	}
	c.owner.writeParts(&b)
	return b.String()
}

func versionText(text string) string {
	if text == "" {
		return "deleted"
	}
	return text
}

// conflicts dumps the versions of all documents in conflict.
func (s *survey) conflicts() error {
	versions := map[string][]docstore.Version{}
	for v, err := range s.store.VersionsSince(s.tx, 0) {
		if err != nil {
			return err
		}
		key := strings.ToLower(v.ID)
		versions[key] = append(versions[key], v)
	}
	for _, key := range slices.Sorted(maps.Keys(versions)) {
		if _, _, err := s.store.Get(s.tx, key); err == nil {
			return fmt.Errorf("%s is in conflict, and can be read", key)
		}
		first := &versions[key][0]
		fmt.Fprintf(&s.text, "conflict about %s in %s\n", first.ID, first.Collection)
		var lists docstore.Extensions
		for _, v := range versions[key] {
			fmt.Fprintf(&s.text, "  version %s\n", versionText(string(v.Data.Text())))
			s.stamp("  version", v.Etag, v.ChangeVector)
			if v.Extensions.Flags() != 0 {
				lists = v.Extensions
			}
		}
		if err := s.parts(first.ID, lists.Attachments); err != nil {
			return fmt.Errorf("%s, in conflict: %w", key, err)
		}
	}
	return nil
}
