package model_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// dumper writes the contents of a database as text, using the same read methods as requests.
type dumper struct {
	store     *bundle.Store
	tx        *storage.ReadTx
	withEtags bool // include etags and change vectors
	text      strings.Builder
	verified  map[blob.Hash]bool // the attachment contents that have been verified
}

// dumpDatabase returns the contents in the same form as dbModel.dump. If withEtags is true, the
// dump also includes etags and change vectors, so it distinguishes databases that were written
// differently.
func dumpDatabase(tx *storage.ReadTx, store *bundle.Store, withEtags bool) (string, error) {
	dump := &dumper{store: store, tx: tx, withEtags: withEtags, verified: map[blob.Hash]bool{}}
	ids := map[string]string{}
	for d, err := range store.Since(tx, 0, 0) {
		if err != nil {
			return "", err
		}
		ids[strings.ToLower(d.ID)] = d.ID
	}
	for _, key := range sortedKeys(ids) {
		if err := dump.document(ids[key]); err != nil {
			return "", fmt.Errorf("document %s: %w", key, err)
		}
	}
	if err := dump.conflicts(); err != nil {
		return "", err
	}
	deleted := map[string]string{}
	for d, err := range store.Tombstones(tx, 0) {
		if err != nil {
			return "", err
		}
		deleted[strings.ToLower(d.ID)] = d.ID
	}
	err := errors.Join(dump.revisions(), dump.counts(int64(len(ids)), deleted))
	return dump.text.String(), err
}

func (dump *dumper) writeEtagAndVector(label string, etag int64, vector string) {
	if dump.withEtags {
		fmt.Fprintf(&dump.text, "%s: %d, %s\n", label, etag, vector)
	}
}

// document dumps a document and its extensions, in the format of modelDocument.dump. It looks the
// ID up in upper case, to test that IDs are case-insensitive.
func (dump *dumper) document(id string) error {
	doc, ok, err := dump.store.Get(dump.tx, strings.ToUpper(id))
	if err != nil || !ok {
		return fmt.Errorf("Get: found = %v, want true; error: %w", ok, err)
	}
	saved := false
	for r, err := range dump.store.Revisions().List(dump.tx, id) {
		if err != nil {
			return err
		}
		saved = r.ChangeVector == doc.ChangeVector
		break
	}
	fmt.Fprintf(&dump.text, "document %s in %s, revised %v, saved %v: %s\n", doc.ID, doc.Collection, doc.Flags&docstore.HasRevisions != 0, saved, doc.Data.Text())
	dump.writeEtagAndVector("document", doc.Etag, doc.ChangeVector)
	return dump.extensions(id, doc.Extensions.Attachments)
}

// extensions dumps the attachments, counters and time series of a document. attachments is the
// document's encoded list of its attachments.
func (dump *dumper) extensions(id string, attachments []byte) error {
	list, err := attachment.ParseList(attachments)
	if err != nil {
		return err
	}
	for _, listed := range list {
		a, ok, err := dump.store.Attachment(dump.tx, id, listed.Name)
		if err != nil || !ok || a.Hash != listed.Hash {
			return fmt.Errorf("attachment %s: found = %v, hash = %s, want it found with the listed hash; error: %w", listed.Name, ok, a.Hash, err)
		}
		if err := dump.verifyContent(a.Hash); err != nil {
			return err
		}
		fmt.Fprintf(&dump.text, "  attachment %s\n", attachmentText(&a))
		dump.writeEtagAndVector("  attachment", a.Etag, a.ChangeVector)
	}
	for c, err := range dump.store.Counters(dump.tx, id) {
		if err != nil {
			return err
		}
		fmt.Fprintf(&dump.text, "  counter %s: %d\n", c.Name, c.Total)
		dump.writeEtagAndVector("  counter", c.Etag, c.ChangeVector)
	}
	return dump.series(id)
}

func attachmentText(a *attachment.Attachment) string {
	return fmt.Sprintf("%s (%s), %d bytes, %x", a.Name, a.ContentType, a.Length, a.Hash[:])
}

// verifyContent reads the attachment content with the hash h and checks that hash, unless it has
// done so before.
func (dump *dumper) verifyContent(h blob.Hash) error {
	if dump.verified[h] {
		return nil
	}
	dump.verified[h] = true
	r, err := dump.store.Blobs().Open(dump.tx, h)
	if err != nil {
		return err
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, r); err != nil {
		return err
	}
	if blob.Hash(hash.Sum(nil)) != h {
		return fmt.Errorf("content %s does not match its hash", h)
	}
	return nil
}

func (dump *dumper) series(id string) error {
	for r, err := range dump.store.SeriesRecords(dump.tx, id) {
		if err != nil {
			return err
		}
		view, record, ok, err := dump.store.Series(dump.tx, id, strings.ToUpper(r.Name))
		if err != nil || !ok || record.Entries != r.Entries {
			return fmt.Errorf("series %s: found = %v with %d entries, want it found with %d; error: %w", r.Name, ok, record.Entries, r.Entries, err)
		}
		fmt.Fprintf(&dump.text, "  series %s:", r.Name)
		// For an incremental series, Page returns the sum of the increments of all replicas, which
		// is what the model stores.
		for e, err := range view.Page(timeseries.InstantMin, timeseries.InstantMax, 0, -1) {
			if err != nil {
				return err
			}
			fmt.Fprintf(&dump.text, " %d=%v", e.At, e.Values)
		}
		dump.text.WriteString("\n")
	}
	return nil
}

// revisions dumps the revisions of all documents, including deleted ones.
func (dump *dumper) revisions() error {
	ids := map[string]bool{}
	for r, err := range dump.store.Revisions().Since(dump.tx, 0) {
		if err != nil {
			return err
		}
		ids[strings.ToLower(r.ID)] = true
	}
	for _, key := range sortedKeys(ids) {
		for r, err := range dump.store.Revisions().List(dump.tx, key) {
			if err != nil {
				return err
			}
			if err := dump.revision(key, &r); err != nil {
				return fmt.Errorf("revision of %s at %s: %w", key, r.ChangeVector, err)
			}
		}
	}
	return nil
}

func (dump *dumper) revision(key string, r *docstore.Document) error {
	list, err := attachment.ParseList(r.Extensions.Attachments)
	if err != nil {
		return err
	}
	var texts []string
	for _, listed := range list {
		a, ok, err := dump.store.RevisionAttachment(dump.tx, key, listed.Name, r.ChangeVector)
		if err != nil || !ok || a.Hash != listed.Hash {
			return fmt.Errorf("attachment %s: found = %v, hash = %s, want it found with the listed hash; error: %w", listed.Name, ok, a.Hash, err)
		}
		if err := dump.verifyContent(a.Hash); err != nil {
			return err
		}
		texts = append(texts, attachmentText(&listed))
	}
	deleted := ""
	if r.Flags&docstore.DeleteRevision != 0 {
		deleted = "deleted "
	}
	fmt.Fprintf(&dump.text, "revision of %s: %s%s", key, deleted,
		revisionText(string(r.Data.Text()), texts, string(r.Extensions.Counters), string(r.Extensions.TimeSeries)))
	dump.writeEtagAndVector("revision", r.Etag, r.ChangeVector)
	return nil
}

// counts dumps the tombstones, whose IDs are in deleted, and the counts that the database has
// stored. documents is the actual number of documents, and must equal the sum of the stored counts
// of the collections.
func (dump *dumper) counts(documents int64, deleted map[string]string) error {
	for _, key := range sortedKeys(deleted) {
		fmt.Fprintf(&dump.text, "tombstone %s\n", deleted[key])
	}
	stats, err := dump.store.Stats(dump.tx)
	if err != nil {
		return err
	}
	attachments, err := dump.store.AttachmentStats(dump.tx)
	if err != nil {
		return err
	}
	c := counts{
		documents: stats.Documents, tombstones: stats.Tombstones, conflicts: stats.Conflicts, versions: stats.Versions,
		attachments: attachments.Attachments, contents: attachments.Unique,
		revisions: stats.Revisions,
	}
	collections, err := dump.store.Collections(dump.tx)
	if err != nil {
		return err
	}
	for _, collection := range collections {
		documents -= collection.Documents
	}
	if documents != 0 {
		return fmt.Errorf("the number of documents exceeds the sum of the collection counts by %d, want 0", documents)
	}
	dump.text.WriteString(c.dump())
	dump.writeEtagAndVector("database", stats.LastEtag, stats.ChangeVector)
	return nil
}

// wantDump compares a snapshot with the expected dump, and runs the consistency checks of all
// stores.
func wantDump(t rapid.TB, name string, db *database.DB, tx *storage.ReadTx, want string) {
	t.Helper()
	got, err := dumpDatabase(tx, db.Store(), false)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	if got != want {
		t.Fatalf("%s (-want +got):\n%s", name, truncate(cmp.Diff(strings.Split(want, "\n"), strings.Split(got, "\n"))))
	}
	wantNoProblems(t, name, db, tx)
}

// wantNoProblems runs the consistency checks of all stores on a snapshot.
func wantNoProblems(t rapid.TB, name string, db *database.DB, tx *storage.ReadTx) {
	t.Helper()
	for problem := range db.Store().Check(tx) {
		t.Fatalf("%s: %v", name, problem)
	}
}

// leftoverNameParts matches, by substring, the trees and tables that may still have entries after
// all documents and revisions are deleted: deletion markers, counts, state and trained
// dictionaries.
var leftoverNameParts = []string{
	"tombstones", "departures", "collections", "docstore", "compression.", "counters", "timeseries-deleted", "timeseries-notes", "state",
}

// wantNothingLeft checks that every tree and table is empty, unless its name matches
// leftoverNameParts.
func wantNothingLeft(t rapid.TB, db *database.DB) {
	t.Helper()
	db.WaitCleaned()
	mustRapid(t, db.View(func(tx *storage.ReadTx) error {
		for name := range tx.Names() {
			n := countEntries(tx, name)
			mayHaveEntries := false
			for _, part := range leftoverNameParts {
				mayHaveEntries = mayHaveEntries || strings.Contains(name, part)
			}
			if n > 0 && !mayHaveEntries {
				t.Fatalf("after deleting all documents and revisions, %q has %d entries, want 0", name, n)
			}
		}
		return nil
	}))
}

// countEntries returns the number of rows of the table, or of entries of the tree, with the given
// name. A table stores its rows in sections, so tx.Sections finds the tables.
func countEntries(tx *storage.ReadTx, name string) uint64 {
	if sections, ok := tx.Sections(name); ok {
		return sections.State().Rows
	}
	if tree, ok := tx.Tree(name); ok {
		return tree.State().Entries
	}
	if tree, ok := tx.FixedTree(name); ok {
		return tree.State().Entries
	}
	return 0
}
