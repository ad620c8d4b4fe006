package database_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// modelAttachment is the model of an attachment.
type modelAttachment struct{ name, contentType, content string }

// modelDocument is the model of a document: its attachments by lower-case name, and the
// attachments of its revisions.
type modelDocument struct {
	exists      bool
	attachments map[string]modelAttachment
	revisions   [][]modelAttachment // oldest first
}

const revisionsKept = 3

// addRevision adds the revision that a write of the document creates.
func (d *modelDocument) addRevision() {
	current := slices.SortedFunc(maps.Values(d.attachments), func(a, b modelAttachment) int {
		return cmp.Compare(strings.ToLower(a.name), strings.ToLower(b.name))
	})
	d.revisions = append(d.revisions, current)
	d.revisions = d.revisions[max(0, len(d.revisions)-revisionsKept):]
}

// attachmentMachine pairs a database with a model of its expected contents.
type attachmentMachine struct {
	disk  *memfs.FS
	db    *database.DB
	model map[string]*modelDocument
}

var modelDocumentIDs = []string{"users/1", "users/2", "users/3"}

func newAttachmentMachine(t *rapid.T) *attachmentMachine {
	m := &attachmentMachine{disk: memfs.New(memfs.WithoutCrashTracking()), model: map[string]*modelDocument{}}
	for _, id := range modelDocumentIDs {
		m.model[id] = &modelDocument{attachments: map[string]modelAttachment{}}
	}
	m.open(t)
	return m
}

func (m *attachmentMachine) open(t *rapid.T) {
	var err error
	m.db, err = database.Open(smallOptions(m.disk))
	mustRapid(t, err)
	keep := int64(revisionsKept)
	m.db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{Keep: &keep}}
	})
}

func mustRapid(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *attachmentMachine) reopen(t *rapid.T) {
	mustRapid(t, m.db.Close())
	m.open(t)
}

func drawDocumentID(t *rapid.T) string { return rapid.SampledFrom(modelDocumentIDs).Draw(t, "id") }

// drawName draws from a set that has one name in two casings.
func drawName(t *rapid.T) string {
	return rapid.SampledFrom([]string{"a.png", "A.png", "ß ünï", "b"}).Draw(t, "name")
}

// drawContent draws from a small set of contents, so that they often repeat. Their lengths range
// from empty to long enough to be written in advance.
func drawContent(t *rapid.T) string {
	length := rapid.SampledFrom([]int{0, 9, 9, bundle.ChunkBytes + 1, 4 * bundle.ChunkBytes, 5*bundle.ChunkBytes + 3}).Draw(t, "length")
	b := make([]byte, length)
	_, _ = rand.NewChaCha8([32]byte{rapid.ByteRange(0, 1).Draw(t, "seed")}).Read(b)
	return string(b)
}

// putDocument puts a document whose metadata lists an attachment that does not exist. The store
// must ignore that list, and keep the document's real attachments.
func (m *attachmentMachine) putDocument(t *rapid.T) {
	id := drawDocumentID(t)
	mustRapid(t, m.db.Do(context.Background(), &database.Put{
		In: docstore.Put{ID: id, Data: mustDoc(t, `{"@metadata":{"@attachments":[{"Name":"old news"}]}}`)},
	}))
	m.model[id].exists = true
	m.model[id].addRevision()
}

func mustDoc(t rapid.TB, text string) jsondoc.Doc {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	mustRapid(t, err)
	return doc
}

func (m *attachmentMachine) deleteDocument(t *rapid.T) {
	id := drawDocumentID(t)
	mustRapid(t, m.db.Do(context.Background(), &database.Delete{ID: id}))
	if modelDoc := m.model[id]; modelDoc.exists {
		modelDoc.exists, modelDoc.attachments = false, map[string]modelAttachment{}
		modelDoc.addRevision()
	}
}

func (m *attachmentMachine) putAttachment(t *rapid.T) {
	id, name, content := drawDocumentID(t), drawName(t), drawContent(t)
	uploads := m.db.NewUploads()
	defer uploads.Close()
	c, err := uploads.Read(context.Background(), strings.NewReader(content))
	mustRapid(t, err)
	cmd := database.PutAttachment{In: bundle.PutAttachment{DocumentID: strings.ToUpper(id), Name: name, ContentType: "x/y", Content: c}}
	err = m.db.Do(context.Background(), &cmd)
	modelDoc := m.model[id]
	if missing := (*docstore.MissingDocumentError)(nil); !modelDoc.exists {
		if !errors.As(err, &missing) {
			t.Fatalf("put to a missing document = %v, want a *docstore.MissingDocumentError", err)
		}
		return
	}
	mustRapid(t, err)
	modelDoc.attachments[strings.ToLower(name)] = modelAttachment{name, "x/y", content}
	modelDoc.addRevision()
}

func (m *attachmentMachine) abortUpload(t *rapid.T) {
	uploads := m.db.NewUploads()
	defer uploads.Close()
	errDisconnected := errors.New("client disconnected")
	_, err := uploads.Read(context.Background(), io.MultiReader(strings.NewReader(drawContent(t)), failingReader{errDisconnected}))
	if !errors.Is(err, errDisconnected) {
		t.Fatalf("Read of a failing stream = %v, want the stream's error", err)
	}
}

type failingReader struct{ err error }

func (f failingReader) Read([]byte) (int, error) { return 0, f.err }

func (m *attachmentMachine) deleteAttachment(t *rapid.T) {
	id, name := drawDocumentID(t), drawName(t)
	mustRapid(t, m.db.Do(context.Background(), &database.DeleteAttachment{DocumentID: id, Name: name}))
	modelDoc := m.model[id]
	if _, exists := modelDoc.attachments[strings.ToLower(name)]; exists {
		delete(modelDoc.attachments, strings.ToLower(name))
		modelDoc.addRevision()
	}
}

// transfer moves or copies an attachment. It expects an error if either document or the attachment
// is missing, or if the target name is taken.
func (m *attachmentMachine) transfer(t *rapid.T, isMove bool) {
	in := bundle.AttachmentTransfer{DocumentID: drawDocumentID(t), Name: drawName(t), ToID: drawDocumentID(t), ToName: drawName(t)}
	var err error
	if isMove {
		err = m.db.Do(context.Background(), &database.MoveAttachment{In: in})
	} else {
		err = m.db.Do(context.Background(), &database.CopyAttachment{In: in})
	}
	from, to := m.model[in.DocumentID], m.model[in.ToID]
	key, toKey := strings.ToLower(in.Name), strings.ToLower(in.ToName)
	a, exists := from.attachments[key]
	_, taken := to.attachments[toKey]
	if isMove && from == to && key == toKey && in.Name != in.ToName {
		taken = false // only the casing changes
	}
	if !from.exists || !to.exists || !exists || taken {
		if err == nil {
			t.Fatalf("%+v succeeded, want an error", in)
		}
		return
	}
	mustRapid(t, err)
	if isMove {
		delete(from.attachments, key)
		if from != to {
			from.addRevision()
		}
	}
	a.name = in.ToName
	to.attachments[toKey] = a
	to.addRevision()
}

func (m *attachmentMachine) move(t *rapid.T) { m.transfer(t, true) }
func (m *attachmentMachine) copy(t *rapid.T) { m.transfer(t, false) }

// check compares the attachment lists, contents and counts with the model, and runs the store's
// consistency check.
func (m *attachmentMachine) check(t *rapid.T) {
	var want attachment.Stats
	unique := map[string]bool{}
	for _, modelDoc := range m.model {
		for _, list := range append(modelDoc.revisions, slices.Collect(maps.Values(modelDoc.attachments))) {
			for _, a := range list {
				want.Attachments++
				unique[a.content] = true
			}
		}
	}
	want.Unique = int64(len(unique))
	stats, err := m.db.Stats()
	mustRapid(t, err)
	if stats.Attachments != want {
		t.Fatalf("attachment stats = %+v, want %+v", stats.Attachments, want)
	}
	mustRapid(t, m.db.View(func(tx *storage.ReadTx) error {
		for id, modelDoc := range m.model {
			m.wantDocument(t, tx, id, modelDoc)
		}
		for problem := range m.db.Store().Check(tx) {
			t.Fatalf("check: %v", problem)
		}
		return nil
	}))
}

// wantDocument compares the attachments of a document and of each of its revisions with the model.
// To get the current attachments as a sorted list, it calls addRevision on a scratch copy.
func (m *attachmentMachine) wantDocument(t *rapid.T, tx *storage.ReadTx, id string, modelDoc *modelDocument) {
	doc, ok, err := m.db.Store().Get(tx, id)
	mustRapid(t, err)
	if ok != modelDoc.exists {
		t.Fatalf("document %s: exists = %v, but the model says the opposite", id, ok)
	}
	current := modelDocument{attachments: modelDoc.attachments}
	current.addRevision()
	m.wantList(t, doc.Extensions.Attachments, current.revisions[0])
	i := len(modelDoc.revisions)
	for revision, err := range m.db.Store().Revisions().List(tx, id) {
		mustRapid(t, err)
		i--
		m.wantList(t, revision.Extensions.Attachments, modelDoc.revisions[i])
	}
	if i != 0 {
		t.Fatalf("%d revisions of %s are missing", i, id)
	}
}

// wantList compares an encoded list of attachments with want, including the contents.
func (m *attachmentMachine) wantList(t *rapid.T, list []byte, want []modelAttachment) {
	t.Helper()
	got, err := attachment.ParseList(list)
	mustRapid(t, err)
	if len(got) != len(want) {
		t.Fatalf("got list %s, want %d entries", list, len(want))
	}
	for i, a := range got {
		w := want[i]
		if a.Name != w.name || a.ContentType != w.contentType || a.Length != int64(len(w.content)) || a.Hash != blob.Hash(sha256.Sum256([]byte(w.content))) {
			t.Fatalf("got %+v, want %s with %d bytes", a, w.name, len(w.content))
		}
		content, err := m.db.OpenContent(a.Hash)
		mustRapid(t, err)
		all, err := io.ReadAll(content)
		content.Close()
		if err != nil || !bytes.Equal(all, []byte(w.content)) {
			t.Fatalf("content of the attachment: got %d bytes, error %v; want the %d bytes of the model", len(all), err, len(w.content))
		}
	}
}

// wantNothingLeft deletes all documents and revisions, and checks that no chunk remains. It puts
// each document first, because only the delete of an existing document purges its revisions.
func (m *attachmentMachine) wantNothingLeft(t *rapid.T) {
	m.db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{PurgeOnDelete: true}}
	})
	for _, id := range modelDocumentIDs {
		mustRapid(t, m.db.Do(context.Background(), &database.Put{In: docstore.Put{ID: id, Data: mustDoc(t, `{}`)}}))
		mustRapid(t, m.db.Do(context.Background(), &database.Delete{ID: id}))
	}
	m.db.WaitCleaned()
	mustRapid(t, m.db.View(func(tx *storage.ReadTx) error {
		stats, err := m.db.Store().AttachmentStats(tx)
		mustRapid(t, err)
		chunks, ok := tx.Sections("blob-chunks")
		if remaining := m.db.Store().Blobs().Stats(tx); stats != (attachment.Stats{}) || remaining != (blob.Stats{}) || ok && chunks.State().Rows != 0 {
			t.Fatalf("after deleting everything: attachments %+v, blobs %+v, %d chunks; want none", stats, remaining, chunks.State().Rows)
		}
		return nil
	}))
}

// The action putAttachment is listed three times, so that it is drawn more often than the others.
// rapid runs the action with the empty name after each step.
func TestAttachments_MatchModel(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	tiertest.SkipUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		m := newAttachmentMachine(t)
		defer func() { mustRapid(t, m.db.Close()) }()
		t.Repeat(map[string]func(*rapid.T){
			"put document": m.putDocument, "delete document": m.deleteDocument, "put": m.putAttachment, "putAttachment 2": m.putAttachment, "putAttachment 3": m.putAttachment, "abort": m.abortUpload,
			"delete": m.deleteAttachment, "copy": m.copy, "move": m.move, "reopen": m.reopen, "": m.check,
		})
		m.wantNothingLeft(t)
	})
}
