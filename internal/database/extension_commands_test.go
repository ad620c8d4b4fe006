package database_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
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
			for d := range db.Store().Since(tx, 0, 0) {
				versions = append(versions, fmt.Sprintf("%d %v %s", d.Etag, d.Flags, d.Extensions))
			}
			for d := range db.Store().Revisions().Since(tx, 0) {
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
