package database_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// drawPatchScript returns a script and its arguments for the document of
// TestPatch_OverwriteMatchesWholeDocument. Many of its values have equal lengths.
func drawPatchScript(random *rand.Rand) (source, args string) {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	var statements []string
	for range 1 + random.IntN(4)/3 {
		path := "this." + pick("n", "s", "e", "o", "o.n", "o.p.s", "middle", "last", "long", "missing", "n.x")
		statements = append(statements, path+pick(" = args.v", " = args.v", " = args.v", " = 'ab'", " = 1000", "++", " /= 3", " += args.v"))
	}
	if random.IntN(20) == 0 {
		statements = append(statements, pick("delete this.e", "this.lines.push(1)", "if (this.n) this.s = 'zz'"))
	}
	value := pick(`1234`, `1e+3`, `10.0`, `"cd"`, `"\n"`, `"ä"`, `null`, `true`, `[12]`, `[12]`, `[]`, `{}`, `12`, `{"n":1000}`)
	return strings.Join(statements, "; "), `{"v":` + value + `}`
}

// describeStore returns the encoded bodies and the etags of document "a" and its newest revision.
func describeStore(t *testing.T, db *database.DB) (text []byte) {
	t.Helper()
	must(t, db.View(func(tx *storage.ReadTx) error {
		d, _, err := db.Store().Get(tx, "a")
		text = fmt.Appendf(text, "%d %s %v %s", d.Etag, d.Collection, d.Flags, []byte(d.Data))
		for r, err := range db.Store().Revisions().List(tx, "a") {
			must(t, err)
			text = fmt.Appendf(text, "%d %s", r.Etag, []byte(r.Data))
			break
		}
		return err
	}))
	return text
}

// isOverwrite reports whether the plan of cmd does without a plain copy of the document.
func isOverwrite(t *testing.T, db *database.DB, cmd *database.Patch, documentBytes int) bool {
	t.Helper()
	status, sizeBytes, err := db.PlanPatch(t.Context(), cmd)
	return err == nil && status == patch.Patched && sizeBytes < documentBytes
}

// Two databases get the same patches. Those of the second show the original document, so they
// always decompress all of it.
func TestPatch_OverwriteMatchesWholeDocument(t *testing.T) {
	t.Parallel()
	seeds, steps := uint64(24), 40
	if testing.Short() {
		seeds, steps = 4, 15
	}
	overwrites := 0
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 1))
		padding := `"` + strings.Repeat("x", 100<<10) + `",`
		if seed%8 == 7 { // The fast path has more checks above 1 MiB.
			padding = strings.Repeat(padding, 6)
		}
		lines := `[` + padding + largeLines(10<<10+random.IntN(10<<10)) + `]`
		metadata := []string{`,"@metadata":{"@collection":"Orders","@expires":"2999-01-01T00:00:00.0000000Z"}`, ``, `,"@metadata":{"k":1}`}[seed%3]
		text := `{"n":1000,"s":"ab","e":[],"lines":` + lines + `,"middle":10.0,"long":0.33333333333333331,"more":` + lines +
			`,"o":{"n":1000,"p":{"s":"ab"}}` + metadata + `,"last":null}`
		var dbs [2]*database.DB
		for i := range dbs {
			dbs[i] = openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
			if seed%4 == 1 {
				dbs[i].Store().Configure(func(cfg *docpolicy.Config) {
					cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
				})
			}
		}
		for step := range steps {
			var batches [2]database.Batch
			if step%5 == 0 { // Most changes of a length or a type last until this put.
				for _, db := range dbs {
					db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression = &docpolicy.Compression{} })
					must(t, db.Do(t.Context(), newPut("a", text)))
					db.Store().Configure(func(cfg *docpolicy.Config) {
						cfg.Compression = &docpolicy.Compression{All: seed%4 == 2 && step%2 == 0, Revisions: step%2 == 0}
					})
				}
			}
			name := fmt.Sprintf("seed %d, step %d", seed, step)
			for range 1 + random.IntN(4)/3 {
				source, args := drawPatchScript(random)
				name += fmt.Sprintf(", %q with %s", source, args)
				whole := newPatch("a", source, args)
				whole.In.Show.Original = true
				batches[0].Commands = append(batches[0].Commands, newPatch("a", source, args))
				batches[1].Commands = append(batches[1].Commands, whole)
				if isOverwrite(t, dbs[0], newPatch("a", source, args), len(text)) {
					overwrites++
				}
			}
			if got, want := dbs[0].Do(t.Context(), &batches[0]), dbs[1].Do(t.Context(), &batches[1]); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("%s: got the error %v, want %v", name, got, want)
			} else if want != nil {
				continue
			}
			if got, want := describeOutcomes(&batches[0]), describeOutcomes(&batches[1]); got != want {
				t.Fatalf("%s: got the outcomes %s, want %s", name, got, want)
			}
			if !bytes.Equal(describeStore(t, dbs[0]), describeStore(t, dbs[1])) {
				t.Fatalf("%s: the stored documents differ", name)
			}
		}
		wantTexts(t, fmt.Sprint("seed ", seed), dbs[0], nil) // checks the counts and the schedules
		must(t, dbs[0].Close())
		must(t, dbs[1].Close())
	}
	if want := int(seeds) * steps / 10; overwrites < want {
		t.Errorf("%d patches overwrote values in place, want at least %d", overwrites, want)
	}
}

func describeOutcomes(b *database.Batch) (text string) {
	for _, cmd := range b.Commands {
		if c, ok := cmd.(*database.Patch); ok {
			text += fmt.Sprintln(c.Out.Status, c.Out.ID, c.Out.Collection, c.Out.ChangeVector)
		}
	}
	return text
}

// A recording and the hint about large documents see the whole document, not only the changed part.
func TestPatch_OverwriteIsRecordedAndReportedWhole(t *testing.T) {
	t.Parallel()
	engine := script.New(script.Options{})
	defer engine.Close()
	disk := memfs.New()
	var sizes []int
	o := smallOptions(disk)
	o.Scripts = engine
	o.Hints.LargeDocument = bundle.LargeDocumentHook{Notify: func(_, _ string, n int) { sizes = append(sizes, n) }}
	db, err := database.Open(o)
	must(t, err)
	defer db.Close()
	rest := `,"s":"` + strings.Repeat("x", 200<<10) + `"}`
	put := newPut("a", `{"n":1`+rest)
	must(t, db.Do(t.Context(), put))
	if !isOverwrite(t, db, newPatch("a", `this.n++`), len(rest)) {
		t.Fatal("the patch decompresses the whole document")
	}
	must(t, db.StartRecording("first.rec"))
	must(t, db.Do(t.Context(), newPatch("a", `this.n++`)))
	must(t, db.StopRecording())
	if want := len(put.In.Data); len(sizes) != 2 || sizes[1] != want {
		t.Errorf("the hook got the sizes %v, want %d twice", sizes, want)
	}

	replayed := openSmall(t, memfs.New())
	defer replayed.Close()
	_, err = replayed.Replay(t.Context(), bytes.NewReader(readRecording(t, disk)))
	must(t, err)
	wantTexts(t, "replayed", replayed, map[string]string{"a": `{"n":2` + rest})
}

// A large put is compressed before the writer's turn, although the writer may still change its text.
func TestPut_StoresLargeDocument(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	f := func(id, body, metadata, wantMetadata string) {
		t.Helper()
		cmd := newPut(id, `{"s":"`+body+`","@metadata":`+metadata+`}`)
		must(t, db.Do(t.Context(), cmd))
		wantTexts(t, id, db, map[string]string{id: `{"s":"` + body + `","@metadata":` + wantMetadata + `}`})
		if cmd.In.Compressed != nil {
			t.Errorf("%s: the command still refers to a pooled buffer", id)
		}
	}
	const orders = `{"@collection":"Orders"}`
	repetitive := strings.Repeat("x", 130<<10)
	random := rand.New(rand.NewPCG(1, 2))
	incompressible := strings.Map(func(rune) rune { return 'a' + random.Int32N(26) }, repetitive)
	f("unchanged", repetitive, orders, orders)
	f("incompressible", incompressible, orders, orders)
	f("stripped", repetitive, `{"@collection":"Orders","@id":"x"}`, orders)
	f("other casing", repetitive, `{"@collection":"ORDERS"}`, orders)
}
