package transfer_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// parseOptions returns the import options for the query string of a request. It sets a batch size
// of 2, so that even small files need several transactions.
func parseOptions(t testing.TB, query string) transfer.ImportOptions {
	t.Helper()
	params, err := url.ParseQuery(query)
	must(t, err)
	o := transfer.ImportOptions{Options: dump.DefaultOptions(), Now: testTime}
	o.SetBatchSize(2)
	must(t, o.SetParameters(func(name string) []string { return params[name] }))
	return o
}

func newTargetWithoutCluster(t *testing.T) *importTarget {
	t.Helper()
	tg := newTarget(t, memfs.New(memfs.WithoutCrashTracking()), nil)
	t.Cleanup(func() { must(t, tg.Close()) })
	return tg
}

// importWithParams imports a file with the query parameters of a request. The import may stop at an
// invalid row.
func (tg *importTarget) importWithParams(query, file string) transfer.Report {
	tg.t.Helper()
	report, err := transfer.Import(tg.t.Context(), tg.DB, nil, strings.NewReader(file), parseOptions(tg.t, query), ignoreReport)
	if _, isProblem := errors.AsType[*transfer.TooManyProblemsError](err); !isProblem {
		must(tg.t, err)
	}
	return report
}

func (tg *importTarget) stats() (stats docstore.Stats) {
	tg.t.Helper()
	must(tg.t, tg.View(func(tx *storage.ReadTx) (err error) {
		stats, err = tg.Store().Documents().Stats(tx)
		return err
	}))
	return stats
}

func wantWarning(t *testing.T, r transfer.Report, part string) {
	t.Helper()
	if !strings.Contains(strings.Join(r.Warnings, "\n"), part) {
		t.Errorf("no warning contains %q: %q", part, r.Warnings)
	}
}

// An import that is repeated after an upgrade must find its earlier documents, so the IDs that this
// test expects must never change.
func TestImport_DerivesTheSameIDsInEveryRelease(t *testing.T) {
	tg := newTargetWithoutCluster(t)
	tg.importWithParams("source=p.csv&collection=Products", "a,b\n1,x\n1,x\n")
	tg.importWithParams("source=p.jsonl.gz", `{"a": 1,"@metadata":{"@collection":"Parts"}}`+"\n{}")
	want := []string{"h47q-0000002-cbbg0p61qj", "parts/t0ka-0000001-ar4q7pskad", "products/ybvf-0000001-8pxdcn2qft", "products/ybvf-0000002-8pxdcn2qft"}
	if diff := cmp.Diff(want, slices.Sorted(maps.Keys(documentsByID(t, tg.DB)))); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// Each case imports two files, each with its parameters, and gives the expected number of documents
// and the outcomes of the second import. A dry run of the second import must predict the same
// outcomes. Revisions are enabled, so their number shows that unchanged documents were not written
// again.
func TestImport_RepeatCreatesNoDuplicates(t *testing.T) {
	const params = "source=p.csv&collection=P"
	check := func(first, firstParams, second, secondParams string, wantDocuments int64, want transfer.Outcomes) {
		t.Helper()
		tg := newTargetWithoutCluster(t)
		tg.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
		tg.importWithParams(firstParams, first)
		dryRun := tg.importWithParams(secondParams+"&dryRun=true", second)
		report, stats := tg.importWithParams(secondParams, second), tg.stats()
		if report.Outcomes != want || dryRun.Outcomes != want || stats.Documents != wantDocuments || stats.Revisions != wantDocuments+want.ReplacedCount {
			t.Errorf("got %+v, dry run %+v, %+v; want %+v and %d documents", report.Outcomes, dryRun.Outcomes, stats, want, wantDocuments)
		}
	}
	const file, broken = "a,b\n1,x\n1,x\n2,y\n3,z\n", "a,b\n1,x\n1,x\n\"2\"2,y\n3,z\n"
	check(file, params, file, params, 4, transfer.Outcomes{UnchangedCount: 4})
	// The import of the broken file stops at its third row, which has invalid quoting. That row is
	// then corrected or deleted.
	check(broken, params, file, params, 4, transfer.Outcomes{UnchangedCount: 2})
	check(broken, params, "a,b\n1,x\n1,x\n3,z\n", params, 3, transfer.Outcomes{UnchangedCount: 2})
	// The invalid row was skipped, and is corrected afterward.
	check(broken, params+"&maxErrors=1", file, params, 4, transfer.Outcomes{UnchangedCount: 3})
	// A spreadsheet has saved the file again.
	check(file, params, "a;b;\r\n1;\"x\";\r\n1;x;\r\n2;y;\r\n3;z;\r\n", params, 4, transfer.Outcomes{UnchangedCount: 4})
	// In the next three cases, nothing is recognized as a repeat: in a different file with the same
	// name, in the same file under another name, or if the file has no name. The fourth case
	// corrects the invalid second line of a JSON Lines file, whose first line is recognized.
	check(file, params, "a,b\n7,x\n8,x\n", params, 6, transfer.Outcomes{})
	check(file, params, file, "source=q.csv&collection=P", 8, transfer.Outcomes{})
	check(file, "collection=P", file, "collection=P", 8, transfer.Outcomes{})
	check("{\"a\":1}\n{\"a\":}\n", params, "{\"a\":1}\n{\"a\":1}\n", params, 2, transfer.Outcomes{UnchangedCount: 1})
	// A column gets another type or another name.
	check(file, params, file, params+"&column=a%3Dtext", 4, transfer.Outcomes{ReplacedCount: 4})
	check(file, params, "c,b\n1,x\n1,x\n2,y\n3,z\n", params, 4, transfer.Outcomes{ReplacedCount: 4})
}

// An import warns about a duplicate ID in the file, about replacing a document of another
// collection, and about documents without a collection. In the first file, X repeats the ID x, so
// its only outcome must be one duplicate.
func TestImport_WarnsAboutOverwrites(t *testing.T) {
	tg := newTargetWithoutCluster(t)
	r := tg.importWithParams("id=k&collection=A", "k,v\nx,1\ny,2\nX,3\n")
	wantWarning(t, r, `the first is "X" in line 4`)
	if r.Outcomes != (transfer.Outcomes{DuplicateCount: 1}) {
		t.Errorf("Outcomes = %+v, want DuplicateCount 1 and all else zero", r.Outcomes)
	}
	wantWarning(t, tg.importWithParams("id=k&collection=B", "k,v\ny,2\n"), "another collection")
	wantWarning(t, tg.importWithParams("source=order_lines-2024.csv", "k,v\ny,2\n"), `@empty (1): set a collection, such as "OrderLines"`)
}

func TestImport_OfDumpIsIdempotent(t *testing.T) {
	emptyCluster := newEmptyCluster(t)
	file := sampleDump(t, emptyCluster)
	for _, kinds := range []dump.Kinds{dump.KindsAll, dump.KindsAll &^ dump.KindsOf(dump.Attachments, dump.RevisionDocuments)} {
		tg := newTarget(t, memfs.New(memfs.WithoutCrashTracking()), emptyCluster)
		tg.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
		importDump := func(query string) []string {
			o := parseOptions(t, query)
			o.OperateOnTypes = kinds
			_, err := transfer.Import(t.Context(), tg.DB, &tg.cluster, bytes.NewReader(file), o, ignoreReport)
			must(t, err)
			return tg.contents()
		}
		if diff := cmp.Diff(tg.contents(), importDump("dryRun=true")); diff != "" || tg.stats().LastEtag != 0 {
			t.Errorf("a dry run changed the database:\n%s", diff)
		}
		if diff := cmp.Diff(importDump(""), importDump("")); diff != "" {
			t.Errorf("%v (-once +twice)\n%s", kinds, diff)
		}
		must(t, tg.Close())
	}
}

// The file has four lines: two valid documents, invalid JSON, and an ID that is too long. The
// report must therefore show a dry run of JSON Lines with two problems and two documents, the first
// of which has the row number 1 in its derived ID. The field Id repeats a value, so the suggested
// ID field is Code; the suggested prefix comes from the file name. A second dry run checks the
// "limit" parameter and the size of the preview.
func TestImport_DryRunNeedsNoDatabase(t *testing.T) {
	file := `{"Id":1,"Code":"a"}` + "\n{,}\n" + `{"@metadata":{"@id":"` + strings.Repeat("x", 600) + `"}}` + "\n" + `{"Id":1,"Code":"b"}`
	dryRunImport := func(query string, file io.Reader) transfer.Report {
		r, err := transfer.Import(t.Context(), nil, nil, file, parseOptions(t, "dryRun=true&source=parts.jsonl"+query), ignoreReport)
		must(t, err)
		return r
	}
	r := dryRunImport("", strings.NewReader(file))
	if !r.DryRun || r.Format != "lines" || r.ProblemCount != 2 || r.TotalWritten() != 2 || r.SuggestedID != "Code" ||
		r.SuggestedIDPrefix != "parts/" || !bytes.Contains(r.Preview[0], []byte("-0000001-")) {
		t.Errorf(`report = %+v, want a dry run of format lines with 2 problems, 2 written, suggested ID Code, prefix parts/ and "-0000001-" in the first preview`, r)
	}
	if r = dryRunImport("&limit=30", strings.NewReader(strings.Repeat("{}\n", 40))); r.TotalWritten() != 30 || len(r.Preview) != 20 {
		t.Errorf("%d documents, %d in the preview; want 30 and 20", r.TotalWritten(), len(r.Preview))
	}
}
