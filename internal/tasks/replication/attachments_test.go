package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// attachmentNames returns the names of a document's attachments, which it extracts from the JSON
// list that is stored with the document.
func (r *testReplica) attachmentNames(t *testing.T, id string) (names []string) {
	t.Helper()
	err := r.db.View(func(tx *storage.ReadTx) error {
		d, _, err := r.db.Store().Get(tx, id)
		for rest, found := string(d.Extensions.Attachments), true; found; {
			var name string
			if _, rest, found = strings.Cut(rest, `"Name":"`); found {
				name, rest, _ = strings.Cut(rest, `"`)
				names = append(names, name)
			}
		}
		return err
	})
	must(t, err)
	return names
}

// Attachments that replicas add concurrently all survive, even if one replica changes the document.
// An attachment that one replica deletes is removed. Names are case-insensitive, so photo.png and
// Photo.png collide, and one of them gets "(conflict ...)" added to its name.
func TestSet_MergesAttachmentsOfConcurrentVersions(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, b, c := g.t, g.replicas[0], g.replicas[1], g.replicas[2]
		a.put(t, "docs/1", `{}`)
		must(t, a.attach(t, "docs/1", "old.txt", "old"))
		must(t, a.attach(t, "docs/1", "kept.txt", "kept"))
		g.wantSame()
		g.network.Cut("B")
		g.network.Cut("C")
		must(t, a.attach(t, "docs/1", "photo.png", "of A"))
		must(t, b.attach(t, "docs/1", "Photo.png", "of B"))
		must(t, b.db.Do(t.Context(), &database.DeleteAttachment{DocumentID: "docs/1", Name: "old.txt"}))
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		c.put(t, "docs/1", `{"changed":true}`)
		g.network.Heal("B")
		g.network.Heal("C")
		g.wantSame()
		got := fmt.Sprintf("%q", c.attachmentNames(t, "docs/1"))
		// "hoto" matches both spellings.
		if !strings.Contains(got, "kept.txt") || strings.Contains(got, "old.txt") || strings.Count(got, "hoto") != 2 || strings.Count(got, "(conflict ") != 1 {
			t.Errorf("attachments = %s, want kept.txt and both photos, one renamed as a conflict, but not old.txt", got)
		}
	})
}

// One replica adds an attachment to a document, and another deletes the document later without
// knowing of it. The delete wins on all replicas, and a new document with that ID inherits nothing.
func TestSet_DropsAttachmentAddedConcurrentlyWithDelete(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		g.network.Cut("B")
		must(t, a.attach(t, "docs/1", "a", "unknown to B"))
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		must(t, b.db.Do(t.Context(), &database.Delete{ID: "docs/1"}))
		g.network.Heal("B")
		g.wantSame()
		if got := a.attachmentNames(t, "docs/1"); len(got) > 0 {
			t.Errorf("attachments of the deleted document = %q, want none", got)
		}
		g.replicas[2].put(t, "docs/1", `{}`)
		g.wantSame()
		if got := b.attachmentNames(t, "docs/1"); len(got) > 0 {
			t.Errorf("attachments of the recreated document = %q, want none", got)
		}
	})
}

// One batch contains a revision of docs/1 with an attachment, and docs/2, to which that attachment
// was moved. The receiver's limit of one revision purges the revision, but the content must stay
// for docs/2.
func TestSet_KeepsContentSharedWithPurgedRevisionInSameBatch(t *testing.T) {
	keep := int64(1)
	configure := func(s *docstore.Store) {
		s.Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{Keep: &keep}}
		})
	}
	withConfiguredGroup(t, 2, configure, func(g *group) {
		t, a := g.t, g.replicas[0]
		g.network.Cut("B")
		a.put(t, "docs/1", `{}`)
		a.put(t, "docs/2", `{}`)
		must(t, a.attach(t, "docs/1", "a", "content"))
		must(t, a.db.Do(t.Context(), &database.MoveAttachment{In: bundle.AttachmentTransfer{DocumentID: "docs/1", Name: "a", ToID: "docs/2", ToName: "b"}}))
		g.network.Heal("B")
		if g.wantSame(); len(g.replicas[1].attachmentNames(t, "docs/2")) != 1 {
			t.Error("docs/2 on node B does not have exactly one attachment")
		}
	})
}

// A source that restarts while sending a large attachment sends it again, along with the later
// writes.
func TestSet_ResendsLargeAttachmentAfterSourceRestart(t *testing.T) {
	tiertest.MediumUnderRace(t)
	withGroup(t, 2, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		must(t, a.attach(t, "docs/1", "long", strings.Repeat("long content ", 400_000)))
		a.put(t, "docs/2", `{}`)
		g.stop(a)
		if len(b.attachmentNames(t, "docs/1")) > 0 {
			t.Error("the attachment arrived before its source stopped, so the test proves nothing")
		}
		g.start(a)
		g.wantSame()
		g.wantAttachmentContents(1)
	})
}
