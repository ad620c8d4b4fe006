package database_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
)

func TestBatch_StoresAttachmentsAsSingleCommandsDo(t *testing.T) {
	t.Parallel()
	attach := func(id, name string) *database.PutAttachment {
		content := bundle.Content{Rest: []byte(id), Hash: sha256.Sum256([]byte(id)), Length: int64(len(id))}
		return &database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: name, Content: content}}
	}
	run := func(revisions *docpolicy.RevisionConfig, isBatch bool) (versions []string) {
		db := openDB(t, memfs.New())
		db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Revisions = revisions })
		commands := []database.Command{newPut("0", `{}`), newPut("1", `{}`)}
		for i := range 33 {
			commands = append(commands, attach(fmt.Sprint(i/10%2), fmt.Sprint(i%13)))
		}
		if isBatch {
			commands = []database.Command{&database.Batch{Commands: commands}}
		}
		for _, cmd := range commands {
			if err := db.Do(t.Context(), cmd); err != nil {
				t.Fatal(err)
			}
		}
		var failing database.Batch
		for i := range 10 {
			failing.Commands = append(failing.Commands, attach("0", "123456789"[i:]))
		}
		if db.Do(t.Context(), &failing) == nil {
			t.Error("an attachment without a name was stored")
		}
		err := db.View(func(tx *storage.ReadTx) error {
			for d, err := range db.Store().Since(tx, 0, 0) {
				if err != nil {
					return err
				}
				versions = append(versions, fmt.Sprintf("%s %v %s", d.ID, d.Flags, d.Extensions))
			}
			for d, err := range db.Store().Revisions().Since(tx, 0) {
				if err != nil {
					return err
				}
				versions = append(versions, fmt.Sprintf("%d %v %s", d.Etag, d.Flags, d.Extensions))
			}
			for err := range db.Store().Check(tx) {
				return err
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
		return versions
	}
	for _, revisions := range []*docpolicy.RevisionConfig{nil, {Default: &docpolicy.Revisions{}}} {
		if diff := cmp.Diff(run(revisions, true), run(revisions, false)); diff != "" {
			t.Errorf("the versions differ (-batch +single):\n%s", diff)
		}
	}
}

func TestBatch_DoesNotWriteDocumentForEachCounter(t *testing.T) {
	t.Parallel()
	const count = 100
	db := openDB(t, memfs.New())
	batch := database.Batch{Commands: []database.Command{newPut("d", `{}`)}}
	var last *database.ChangeCounters
	for i := range count {
		last = &database.ChangeCounters{ID: "D", Ops: []counter.Op{{Kind: counter.Increment, Name: fmt.Sprint(i)}}}
		batch.Commands = append(batch.Commands, last)
	}
	if err := db.Do(t.Context(), &batch); err != nil {
		t.Fatal(err)
	}
	err := db.View(func(tx *storage.ReadTx) error {
		d, _, err := db.Store().Get(tx, "d")
		if d.ChangeVector != last.Out.ChangeVector || d.Etag > count+2*bundle.ListUpdatesMax {
			t.Errorf("the document has the change vector %s, and the result %s", d.ChangeVector, last.Out.ChangeVector)
		}
		if got := strings.Count(string(d.Extensions.Counters), ",") + 1; got != count {
			t.Errorf("the document lists %d counters, want %d", got, count)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
