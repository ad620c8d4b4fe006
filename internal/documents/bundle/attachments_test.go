package bundle_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

const databaseID = "2ZYfAzcv8Ee+U/12oFmTJQ"

// fixture is an in-memory store with revisions enabled. Its consistency is checked when the test
// ends.
type fixture struct {
	t     *testing.T
	env   *storage.Env
	store *bundle.Store
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	now := func() time.Time { return time.Unix(1_700_000_000, 0).UTC() }
	env, err := storage.Open(storage.Options{FS: memfs.New(memfs.WithoutCrashTracking()), Dir: "db", Now: now, Rand: rand.New(rand.NewPCG(1, 2))})
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{t: t, env: env, store: bundle.New(bundle.Options{NodeTag: "A", DatabaseID: databaseID, Now: now, Rand: rand.New(rand.NewPCG(3, 4))})}
	f.store.Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	t.Cleanup(func() {
		f.view(func(tx *storage.ReadTx) {
			for problem := range f.store.Check(tx) {
				t.Errorf("check: %v", problem)
			}
		})
		if err := env.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

func (f *fixture) view(fn func(tx *storage.ReadTx)) {
	f.t.Helper()
	if err := f.env.View(func(tx *storage.ReadTx) error { fn(tx); return nil }); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) update(fn func(tx *storage.WriteTx) error) {
	f.t.Helper()
	if err := f.env.Update(fn); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) putDocument(id string) {
	f.t.Helper()
	doc, err := jsondoc.Parse([]byte(`{}`))
	if err != nil {
		f.t.Fatal(err)
	}
	f.update(func(tx *storage.WriteTx) error {
		_, err := f.store.Put(tx, docstore.Put{ID: id, Data: doc})
		return err
	})
}

func newContent(text string) bundle.Content {
	return bundle.Content{Rest: []byte(text), Hash: sha256.Sum256([]byte(text)), Length: int64(len(text))}
}

// Clients can observe the order of etags: the attachment, its document, the revision, and the
// revision's attachments. The document and its first revision take etags 1 and 2, so the first
// attachment gets 3. Each revision has one more attachment than the previous one, so the next
// attachments get 7 and 12.
func TestPutAttachment_AssignsEtagsInOrder(t *testing.T) {
	f := newFixture(t)
	f.putDocument("users/1")
	for i, want := range []int64{3, 7, 12} {
		f.update(func(tx *storage.WriteTx) error {
			out, err := f.store.PutAttachment(tx, bundle.PutAttachment{DocumentID: "users/1", Name: fmt.Sprint(i), Content: newContent("x")})
			if out.Etag != want || out.ChangeVector != fmt.Sprintf("A:%d-%s", want, databaseID) ||
				out.DocumentVector != fmt.Sprintf("A:%d-%s", want+1, databaseID) {
				t.Errorf("attachment %d: got %+v, want etag %d", i, out, want)
			}
			return err
		})
	}
}

// A refused operation must write nothing, because other commands may share the transaction.
func TestAttachments_RefuseBeforeWriting(t *testing.T) {
	f := newFixture(t)
	f.putDocument("users/1")
	f.putDocument("users/2")
	f.update(func(tx *storage.WriteTx) error {
		_, err := f.store.PutAttachment(tx, bundle.PutAttachment{DocumentID: "users/1", Name: "a", Content: newContent("x")})
		return err
	})
	wantRefused := func(name string, kind fault.Kind, fn func(tx *storage.WriteTx) error) {
		t.Helper()
		f.update(func(tx *storage.WriteTx) error {
			before := tx.ChangeCount()
			if err := fn(tx); err == nil || fault.Of(err) != kind || tx.ChangeCount() != before {
				t.Errorf("%s: got %v of kind %v and %d changes, want an error of the fault.Kind listed for this case, and 0 changes", name, err, fault.Of(err), tx.ChangeCount()-before)
			}
			return nil
		})
	}
	wantPutRefused := func(name string, kind fault.Kind, in bundle.PutAttachment) {
		t.Helper()
		in.Content = newContent("y")
		wantRefused(name, kind, func(tx *storage.WriteTx) error { _, err := f.store.PutAttachment(tx, in); return err })
	}
	long := string(make([]byte, attachment.NameBytesMax+1))
	wantPutRefused("no name", fault.Invalid, bundle.PutAttachment{DocumentID: "users/1"})
	wantPutRefused("a long name", fault.TooLarge, bundle.PutAttachment{DocumentID: "users/1", Name: long})
	wantPutRefused("a line break in a name", fault.Invalid, bundle.PutAttachment{DocumentID: "users/1", Name: "a\nb"})
	wantPutRefused("invalid UTF-8", fault.Invalid, bundle.PutAttachment{DocumentID: "users/1", Name: "a\xc3"})
	wantPutRefused("a line break in a content type", fault.Invalid, bundle.PutAttachment{DocumentID: "users/1", Name: "b", ContentType: "a\r\nSet-Cookie: b"})
	wantPutRefused("a missing document", fault.Invalid, bundle.PutAttachment{DocumentID: "users/3", Name: "b"})
	wantPutRefused("a mismatched change vector", fault.Conflict, bundle.PutAttachment{DocumentID: "users/1", Name: "A", Expected: docstore.At("A:99-x")})
	wantPutRefused("an existing attachment", fault.Conflict, bundle.PutAttachment{DocumentID: "users/1", Name: "A", Expected: docstore.Missing()})

	wantTransferRefused := func(name string, kind fault.Kind, in bundle.AttachmentTransfer) {
		t.Helper()
		wantRefused("copy "+name, kind, func(tx *storage.WriteTx) error { _, err := f.store.CopyAttachment(tx, in); return err })
		wantRefused("move "+name, kind, func(tx *storage.WriteTx) error { _, err := f.store.MoveAttachment(tx, in); return err })
	}
	wantTransferRefused("a missing attachment", fault.Invalid, bundle.AttachmentTransfer{DocumentID: "users/1", Name: "b", ToID: "users/2", ToName: "b"})
	wantTransferRefused("from a missing document", fault.Invalid, bundle.AttachmentTransfer{DocumentID: "users/3", Name: "a", ToID: "users/2", ToName: "b"})
	wantTransferRefused("to a missing document", fault.Invalid, bundle.AttachmentTransfer{DocumentID: "users/1", Name: "a", ToID: "users/3", ToName: "b"})
	wantTransferRefused("onto itself", fault.Conflict, bundle.AttachmentTransfer{DocumentID: "users/1", Name: "a", ToID: "users/1", ToName: "a"})
	wantTransferRefused("a mismatched change vector", fault.Conflict, bundle.AttachmentTransfer{
		DocumentID: "users/1", Name: "a", Expected: docstore.At("x"), ToID: "users/2", ToName: "a",
	})
	wantRefused("delete with a mismatched change vector", fault.Conflict, func(tx *storage.WriteTx) error {
		_, err := f.store.DeleteAttachment(tx, "users/1", "a", docstore.At("x"))
		return err
	})
}

// IDs and attachment names are case-insensitive, and a revision keeps its attachments after the
// document is deleted. The lookups that must find nothing use a wrong name, a wrong document, and
// the revision from before the attachment.
func TestRevisionAttachment_SurvivesDocumentDelete(t *testing.T) {
	f := newFixture(t)
	f.putDocument("users/1")
	var attached bundle.AttachResult
	f.update(func(tx *storage.WriteTx) (err error) {
		attached, err = f.store.PutAttachment(tx, bundle.PutAttachment{DocumentID: "USERS/1", Name: "Grün", ContentType: "A/b", Content: newContent("x")})
		return errors.Join(err, func() error { _, _, err := f.store.Delete(tx, "users/1", docstore.Any()); return err }())
	})
	f.view(func(tx *storage.ReadTx) {
		got, ok, err := f.store.RevisionAttachment(tx, "Users/1", "GRÜN", attached.DocumentVector)
		if err != nil || !ok || got.Name != "Grün" || got.ContentType != "A/b" || got.Hash != attached.Hash || got.ChangeVector != attached.DocumentVector {
			t.Errorf("RevisionAttachment = %+v, %v, %v, want the attachment with the revision's change vector", got, ok, err)
		}
		for _, query := range [][3]string{
			{"users/1", "b", attached.DocumentVector}, {"users/2", "grün", attached.DocumentVector}, {"users/1", "grün", "A:1-" + databaseID},
		} {
			if _, ok, err := f.store.RevisionAttachment(tx, query[0], query[1], query[2]); ok || err != nil {
				t.Errorf("RevisionAttachment(%v): found = %v, %v, want false, nil", query, ok, err)
			}
		}
		if _, ok, err := f.store.Attachment(tx, "users/1", "grün"); ok || err != nil {
			t.Errorf("Attachment after the delete: found = %v, %v, want false, nil", ok, err)
		}
	})
}
