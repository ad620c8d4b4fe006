package database_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// largeLines returns JSON objects, separated by commas, of at least n bytes in all.
func largeLines(n int) string {
	orders := compressiontest.NewOrders(1)
	text := append([]byte(nil), orders.Next()...)
	for len(text) < n {
		text = append(append(text, ','), orders.Next()...)
	}
	return string(text)
}

func TestPatch_LargeDocumentSurvivesPowerCut(t *testing.T) {
	t.Parallel()
	lines := largeLines(130 << 10)
	steps := []struct{ source, want string }{
		{`this.n++`, `{"n":2,"lines":[%s]}`},
		{`this.n = 'longer'`, `{"n":"longer","lines":[%s]}`},
		{`this.lines.push('x')`, `{"n":"longer","lines":[%s,"x"]}`},
		{`delete this.n`, `{"lines":[%s,"x"]}`},
		{`this.lines.pop(); this['@metadata'] = {'@id': 'stripped', k: 1}`, `{"lines":[%s],"@metadata":{"k":1}}`},
	}
	engine := script.New(script.Options{})
	defer engine.Close()
	for _, variant := range []string{"plain", "encrypted", "dictionary"} {
		open := func(disk *memfs.FS) *database.DB {
			o := smallOptions(disk)
			o.Scripts = engine
			if variant == "encrypted" {
				o.Encryption = storagetest.Encryption(0, 1)
			}
			db, err := database.Open(o)
			must(t, err)
			return db
		}
		disk := memfs.New(memfs.Record())
		db := open(disk)
		texts := []string{`{"n":1,"lines":[` + lines + `]}`}
		must(t, db.Do(t.Context(), newPut("a", texts[0])))
		db.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.Compression = &docpolicy.Compression{All: variant == "dictionary"}
		})
		durableAt := []int{disk.OpCount()}
		for _, step := range steps {
			must(t, db.Env().Flush())
			must(t, db.Do(t.Context(), newPatch("a", step.source)))
			texts = append(texts, fmt.Sprintf(step.want, lines))
			durableAt = append(durableAt, disk.OpCount())
			wantTexts(t, variant+": "+step.source, db, map[string]string{"a": texts[len(texts)-1]})
		}
		must(t, db.Close())
		stride := 1
		if testing.Short() {
			stride = 17
		}
		modes := memfs.CrashModes()
		for op := durableAt[0]; op <= disk.OpCount(); op += stride {
			name := fmt.Sprintf("%s: operation %d", variant, op)
			db := open(disk.CrashAt(op, modes[op%len(modes)], uint64(op)))
			stats, err := db.Stats()
			must(t, err)
			writes := int(stats.Documents.LastEtag)
			if writes < len(texts) && op >= durableAt[writes] {
				t.Fatalf("%s: write %d was lost", name, writes+1)
			}
			wantTexts(t, name, db, map[string]string{"a": texts[writes-1]})
			must(t, db.Close())
		}
	}
}

func TestPatch_JournalsOnlyChangedSegments(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	must(t, db.Do(t.Context(), newPut("a", `{"s":"`+fmt.Sprintf("%0200d", 0)+`","lines":[`+largeLines(600<<10)+`]}`)))
	putBytes := db.StorageStats().JournaledBytes
	// The values have one length, but different compressed lengths. The first adds the padding.
	for i, s := range []string{"the quick brown fox", "jumps", "over the lazy dog, twice in a row"} {
		before := db.StorageStats().JournaledBytes
		must(t, db.Do(t.Context(), newPatch("a", `this.s = args.s`, fmt.Sprintf(`{"s":"%200s"}`, s))))
		if got := db.StorageStats().JournaledBytes - before; i > 0 && got > putBytes/4 {
			t.Errorf("patch %d journaled %d bytes, want at most a quarter of the put's %d", i, got, putBytes)
		}
	}
}

// A later patch of a batch reads the result of an earlier one, and a revision shares the compressed
// body, so the pooled buffers must outlive the whole command.
func TestPatch_LargeDocumentTwiceInBatch(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		cfg.Compression = &docpolicy.Compression{}
	})
	rest := `,"lines":[` + largeLines(130<<10) + `]}`
	must(t, db.Do(t.Context(), newPut("a", `{"n":8`+rest)))
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{newPatch("a", `this.n++`), newPatch("a", `this.n++`)}}))
	wantTexts(t, "after the batch", db, map[string]string{"a": `{"n":10` + rest})
	if stats, err := db.Stats(); err != nil || stats.Documents.Revisions != 3 {
		t.Errorf("got %d revisions, %v, want 3", stats.Documents.Revisions, err)
	}
}

// A plan holds pooled buffers, so a command must not refer to it once Do has released them.
func TestPatch_DropsPlanAfterCommit(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	must(t, db.Do(t.Context(), newPut("a", `{"n":1,"lines":[`+largeLines(130<<10)+`]}`)))
	cmd := newPatch("a", `this.n++`)
	want := cmd.SizeBytes()
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{cmd}}))
	if got := cmd.SizeBytes(); got != want {
		t.Errorf("SizeBytes() = %d after Do, want %d, the size without a plan", got, want)
	}
}

func TestBatch_PlannedBytesIncludeCompressedCopy(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	put := newPut("a", `{"n":9,"lines":[`+largeLines(200<<10)+`]}`) // The patch lengthens n.
	must(t, db.Do(t.Context(), put))
	patchWithin := func(limitBytes int) error {
		commands := []database.Command{newPatch("a", `this.n++`)}
		return db.Do(t.Context(), &database.Batch{Commands: commands, PlannedBytesMax: int64(limitBytes)})
	}
	plainBytes := len(put.In.Data)
	err := patchWithin(plainBytes + 1000)
	if _, ok := errors.AsType[*database.PatchOutputError](err); !ok {
		t.Errorf("error = %v with a limit for only the plain document, want a *PatchOutputError", err)
	}
	must(t, patchWithin(2*plainBytes))
}

func BenchmarkPatch_Large(b *testing.B) {
	text := `{"n":1000000,"s":"","lines":[` + largeLines(1<<20) + `]}`
	for _, c := range []struct{ name, source string }{
		{"same-length", `this.n++`},
		{"other-length", `this.s = args.s`},
		{"push", `this.lines.push(args.s)`},
		{"engine", `if (this.n) this.n++`},
	} {
		b.Run(c.name, func(b *testing.B) {
			db := openScripted(b, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
			if err := db.Do(b.Context(), newPut("a", text)); err != nil {
				b.Fatal(err)
			}
			before := db.StorageStats().JournaledBytes
			args := []string{`{"s":"short"}`, `{"s":"a longer one"}`}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if err := db.Do(b.Context(), newPatch("a", c.source, args[i%2])); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(db.StorageStats().JournaledBytes-before)/float64(b.N), "journal-B/op")
		})
	}
}
