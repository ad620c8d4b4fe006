package model_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// This file models documents that other replicas have written concurrently.

// remoteKey identifies the writes of one other replica to one document.
type remoteKey struct{ key, replica string }

// modelConflict is a document in conflict. modelConflict.document holds the text of the local
// version, and the extensions, which survive the conflict.
type modelConflict struct {
	document *modelDocument
	versions []modelVersion
}

// modelVersion is one conflicting version of a document.
type modelVersion struct {
	replica string // the replica that wrote the version; empty for the local replica
	text    string // empty for a delete
	// version identifies the write, as modelRevision.version does. For a remote write it is
	// remoteWrite.number negated, so that it cannot equal the number of a local write.
	version int
}

func (m *dbModel) inConflict(id string) bool { return m.conflicts[strings.ToLower(id)] != nil }

// remoteWrite is a write by another replica. It holds all data of the write, so that the generator
// can repeat it exactly, as replication may do. An empty text is a delete.
type remoteWrite struct {
	number            int // the sequence number among all remote writes
	id, replica, text string
}

// addConflict draws a remote write: usually a new one, and sometimes a repeat of the last. The
// write's change vector has a single entry, for the replica B or C, so it is concurrent with any
// local version. The database ID in that entry is the replica's tag, padded with digits to 22
// characters.
func (g *generator) addConflict() action {
	if g.IntN(4) > 0 || g.lastRemote.number == 0 {
		id, collection := g.idAndCollection()
		g.lastRemote = remoteWrite{number: g.lastRemote.number + 1, id: id, replica: pick(g, "B", "C")}
		if g.IntN(4) > 0 {
			g.lastRemote.text = g.documentText(collection)
		}
	}
	return g.lastRemote.action()
}

func (remote remoteWrite) action() action {
	v := docstore.Version{
		Deleted: remote.text == "",
		ID:      remote.id, Collection: collectionForID(remote.id),
		ChangeVector: fmt.Sprintf("%s:%d-%s123456789012345678901", remote.replica, remote.number, remote.replica),
		LastModified: time.Unix(1_600_000_000+int64(remote.number), 0),
	}
	if !v.Deleted {
		v.Data = putCommand(remote.id, remote.text, docstore.Any()).In.Data
	}
	cmd := &database.AddConflict{In: v}
	return action{description: fmt.Sprintf("remote write of %s, deleted %v, from %s", remote.id, v.Deleted, v.ChangeVector), cmd: cmd, apply: func(m *dbModel) error {
		if added := m.addConflict(remote); added != cmd.Added {
			return fmt.Errorf("AddConflict.Added = %v, want %v", cmd.Added, added)
		}
		return nil
	}}
}

// addConflict adds a remote write as a conflicting version, which replaces any earlier version from
// the same replica. It adds nothing, and returns false, if the write is already known, or if the ID
// has no document, tombstone or conflict.
func (m *dbModel) addConflict(remote remoteWrite) (added bool) {
	key := strings.ToLower(remote.id)
	d, conflict := m.documents[key], m.conflicts[key]
	deletedID, wasDeleted := m.tombstones[key]
	from := remoteKey{key, remote.replica}
	if d == nil && conflict == nil && !wasDeleted || remote.number <= m.remoteSeen[from] {
		return false
	}
	m.remoteSeen[from] = remote.number
	switch {
	case d != nil:
		conflict = &modelConflict{document: d, versions: []modelVersion{{text: d.text, version: d.version}}}
	case wasDeleted:
		conflict = &modelConflict{document: newModelDocument(deletedID, collectionForID(deletedID)), versions: []modelVersion{{}}}
	}
	delete(m.documents, key)
	delete(m.tombstones, key)
	m.conflicts[key] = conflict
	m.writeCount++
	conflict.versions = slices.DeleteFunc(conflict.versions, func(old modelVersion) bool { return old.replica == remote.replica })
	conflict.versions = append(conflict.versions, modelVersion{replica: remote.replica, text: remote.text, version: -remote.number})
	return true
}

// resolveConflict ends the conflict of a document, if it has one. Every put and delete calls it
// first. The conflicting versions other than deletes become revisions, unless noConflictRevisions is
// set. The local version becomes the document again, so that the caller's write inherits its
// extensions.
func (m *dbModel) resolveConflict(key string) (wasInConflict bool) {
	c := m.conflicts[key]
	if c == nil {
		return false
	}
	delete(m.conflicts, key)
	m.documents[key] = c.document
	c.document.before = nil // An earlier action may have begun a write that changed nothing.
	if m.noConflictRevisions {
		return true
	}
	for _, v := range c.versions {
		c.document.hasRevisions = c.document.hasRevisions || v.text != ""
		known := slices.ContainsFunc(m.revisions[key], func(r modelRevision) bool { return r.version == v.version })
		if v.text == "" || known {
			continue
		}
		doc := newModelDocument("", "")
		if v.replica == "" {
			doc = c.document.clone()
		}
		doc.text, doc.version = v.text, v.version
		// Revisions are ordered by time, and remote writes are dated before all local ones.
		position := slices.IndexFunc(m.revisions[key], func(r modelRevision) bool { return r.version >= 0 || r.version < v.version })
		if v.replica == "" || position < 0 {
			position = len(m.revisions[key])
		}
		m.revisions[key] = slices.Insert(m.revisions[key], position, doc.revision())
	}
	return true
}

func (c *modelConflict) dump() string {
	var b strings.Builder
	fmt.Fprintf(&b, "conflict about %s in %s\n", c.document.id, c.document.collection)
	for _, v := range c.versions {
		fmt.Fprintf(&b, "  version %s\n", versionText(v.text))
	}
	c.document.writeExtensions(&b)
	return b.String()
}

func versionText(text string) string {
	if text == "" {
		return "deleted"
	}
	return text
}

// conflicts dumps the versions of all documents in conflict.
func (dump *dumper) conflicts() error {
	versions := map[string][]docstore.Version{}
	for v, err := range dump.store.VersionsSince(dump.tx, 0) {
		if err != nil {
			return err
		}
		key := strings.ToLower(v.ID)
		versions[key] = append(versions[key], v)
	}
	for _, key := range slices.Sorted(maps.Keys(versions)) {
		if _, _, err := dump.store.Get(dump.tx, key); err == nil {
			return fmt.Errorf("Get(%s) succeeded, want an error because the document is in conflict", key)
		}
		first := &versions[key][0]
		fmt.Fprintf(&dump.text, "conflict about %s in %s\n", first.ID, first.Collection)
		var extensions docstore.Extensions
		for _, v := range versions[key] {
			fmt.Fprintf(&dump.text, "  version %s\n", versionText(string(v.Data.Text())))
			dump.writeEtagAndVector("  version", v.Etag, v.ChangeVector)
			if v.Extensions.Flags() != 0 {
				extensions = v.Extensions
			}
		}
		if err := dump.extensions(first.ID, extensions.Attachments); err != nil {
			return fmt.Errorf("%s, in conflict: %w", key, err)
		}
	}
	return nil
}

// Random histories rarely resolve a conflict of a deleted document, so this test does that with a
// put and with a delete, with and without revisions. A conflict of deletes has no version to save,
// and so starts no history.
func TestDatabase_ResolvesConflictOfDeletedDocument(t *testing.T) {
	const id, text = "orders/1", `{"@metadata":{"@collection":"Orders"}}`
	for choices := range 1 << 5 {
		isChosen := func(bit int) bool { return choices>>bit&1 != 0 }
		hadPolicy, hasPolicy, noConflictRevisions := isChosen(0), isChosen(1), isChosen(2)
		remoteDeletes, resolverDeletes := isChosen(3), isChosen(4)
		name := fmt.Sprintf("hadPolicy=%v,hasPolicy=%v,noConflictRevisions=%v,remoteDeletes=%v,resolverDeletes=%v",
			hadPolicy, hasPolicy, noConflictRevisions, remoteDeletes, resolverDeletes)
		t.Run(name, func(t *testing.T) {
			h := &harness{t: t, gen: newGenerator(nil), model: newDBModel(), options: modelOptions(memfs.New(memfs.WithoutCrashTracking()))}
			h.model.noConflictRevisions = noConflictRevisions
			h.open()
			defer func() { h.must("close", h.db.Close()) }()
			enableRevisions := func(isEnabled bool) {
				h.model.defaultRevisionPolicy = nil
				if isEnabled {
					h.model.defaultRevisionPolicy = &docpolicy.Revisions{}
				}
				h.applyPolicies()
			}
			write := func(deletes bool) {
				a := action{description: "put", cmd: putCommand(id, text, docstore.Any()), apply: func(m *dbModel) error {
					m.put(id, "Orders", text, false)
					return nil
				}}
				if deletes {
					a = action{description: "delete", cmd: &database.Delete{ID: id}, apply: func(m *dbModel) error {
						m.delete(id)
						return nil
					}}
				}
				h.runAlone(a)
				h.check()
			}

			enableRevisions(hadPolicy)
			write(false)
			write(true)
			enableRevisions(hasPolicy)
			remote := remoteWrite{number: 1, id: id, replica: "B"}
			if !remoteDeletes {
				remote.text = text
			}
			h.runAlone(remote.action())
			write(resolverDeletes)

			want := hadPolicy || hasPolicy || !remoteDeletes && !noConflictRevisions
			if got := len(h.model.revisions[id]) > 0; got != want {
				t.Errorf("the document has revisions: %v, want %v", got, want)
			}
		})
	}
}
