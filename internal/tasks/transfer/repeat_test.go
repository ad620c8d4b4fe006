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
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

func optionsOf(t testing.TB, query string) transfer.ImportOptions {
	t.Helper()
	params, err := url.ParseQuery(query)
	must(t, err)
	o := transfer.ImportOptions{Options: dump.DefaultOptions(), Now: noon}
	o.SetBatchSize(2)
	must(t, o.SetParameters(func(name string) []string { return params[name] }))
	return o
}

func plainTarget(t *testing.T) *target {
	t.Helper()
	g := newTarget(t, memfs.New(memfs.WithoutCrashes()), nil)
	t.Cleanup(func() { must(t, g.Close()) })
	return g
}

// importWithParams imports a file with the query parameters of a request. The import may stop at an
// invalid row.
func (g *target) importWithParams(query, file string) transfer.Report {
	g.t.Helper()
	report, err := transfer.Import(g.t.Context(), g.DB, nil, strings.NewReader(file), optionsOf(g.t, query), ignore)
	if _, bad := errors.AsType[*transfer.ProblemsError](err); !bad {
		must(g.t, err)
	}
	return report
}

func (g *target) stats() (stats docstore.Stats) {
	g.t.Helper()
	must(g.t, g.View(func(tx *storage.ReadTx) (err error) {
		stats, err = g.Store().Documents().Stats(tx)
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

// An import that is repeated after an upgrade must find its earlier documents.
func TestImport_DerivesTheSameIDsInEveryRelease(t *testing.T) {
	g := plainTarget(t)
	g.importWithParams("source=p.csv&collection=Products", "a,b\n1,x\n1,x\n")
	g.importWithParams("source=p.jsonl.gz", `{"a": 1,"@metadata":{"@collection":"Parts"}}`+"\n{}")
	want := []string{"h47q-0000002-cbbg0p61qj", "parts/t0ka-0000001-ar4q7pskad", "products/ybvf-0000001-8pxdcn2qft", "products/ybvf-0000002-8pxdcn2qft"}
	if diff := cmp.Diff(want, slices.Sorted(maps.Keys(textsOf(t, g.DB)))); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// Each case imports two files, each with its parameters, and gives the expected number of documents
// and the outcomes of the second import.
func TestImport_RepeatCreatesNoDuplicates(t *testing.T) {
	const params = "source=p.csv&collection=P"
	f := func(first, firstParams, second, secondParams string, documents int64, want transfer.Outcomes) {
		t.Helper()
		g := plainTarget(t)
		g.Store().SetRevisionPolicies(&docstore.RevisionPolicies{Default: &docstore.RevisionPolicy{}})
		g.importWithParams(firstParams, first)
		dryRun := g.importWithParams(secondParams+"&dryRun=true", second)
		report, stats := g.importWithParams(secondParams, second), g.stats()
		if report.Outcomes != want || dryRun.Outcomes != want || stats.Documents != documents || stats.Revisions != documents+want.ReplacedCount {
			t.Errorf("got %+v, dry run %+v, %+v; want %+v and %d documents", report.Outcomes, dryRun.Outcomes, stats, want, documents)
		}
	}
	const file, broken = "a,b\n1,x\n1,x\n2,y\n3,z\n", "a,b\n1,x\n1,x\n\"2\"2,y\n3,z\n"
	f(file, params, file, params, 4, transfer.Outcomes{UnchangedCount: 4})
	// The invalid row is corrected or deleted.
	f(broken, params, file, params, 4, transfer.Outcomes{UnchangedCount: 2})
	f(broken, params, "a,b\n1,x\n1,x\n3,z\n", params, 3, transfer.Outcomes{UnchangedCount: 2})
	// The invalid row was skipped, and is corrected afterward.
	f(broken, params+"&maxErrors=1", file, params, 4, transfer.Outcomes{UnchangedCount: 3})
	// A spreadsheet has saved the file again.
	f(file, params, "a;b;\r\n1;\"x\";\r\n1;x;\r\n2;y;\r\n3;z;\r\n", params, 4, transfer.Outcomes{UnchangedCount: 4})
	// A different file with the same name, the same file under another name, and no name.
	f(file, params, "a,b\n7,x\n8,x\n", params, 6, transfer.Outcomes{})
	f(file, params, file, "source=q.csv&collection=P", 8, transfer.Outcomes{})
	f(file, "collection=P", file, "collection=P", 8, transfer.Outcomes{})
	f("{\"a\":1}\n{\"a\":}\n", params, "{\"a\":1}\n{\"a\":1}\n", params, 2, transfer.Outcomes{UnchangedCount: 1})
	// A column gets another type or another name.
	f(file, params, file, params+"&column=a%3Dtext", 4, transfer.Outcomes{ReplacedCount: 4})
	f(file, params, "c,b\n1,x\n1,x\n2,y\n3,z\n", params, 4, transfer.Outcomes{ReplacedCount: 4})
}

func TestImport_WarnsAboutOverwrites(t *testing.T) {
	g := plainTarget(t)
	r := g.importWithParams("id=k&collection=A", "k,v\nx,1\ny,2\nX,3\n")
	wantWarning(t, r, `the first is "X" in line 4`)
	if r.Outcomes != (transfer.Outcomes{DuplicateCount: 1}) {
		t.Errorf("unexpected report: %+v", r.Outcomes)
	}
	wantWarning(t, g.importWithParams("id=k&collection=B", "k,v\ny,2\n"), "another collection")
	wantWarning(t, g.importWithParams("source=order_lines-2024.csv", "k,v\ny,2\n"), `@empty (1): set a collection, such as "OrderLines"`)
}

func TestImport_OfDumpIsIdempotent(t *testing.T) {
	values := emptyCluster(t)
	file := sampleDump(t, values)
	for _, kinds := range []dump.Kinds{dump.KindsAll, dump.KindsAll &^ dump.KindsOf(dump.Attachments, dump.RevisionDocuments)} {
		g := newTarget(t, memfs.New(memfs.WithoutCrashes()), values)
		g.Store().SetRevisionPolicies(&docstore.RevisionPolicies{Default: &docstore.RevisionPolicy{}})
		take := func(query string) []string {
			o := optionsOf(t, query)
			o.OperateOnTypes = kinds
			_, err := transfer.Import(t.Context(), g.DB, &g.cluster, bytes.NewReader(file), o, ignore)
			must(t, err)
			return g.contents()
		}
		if diff := cmp.Diff(g.contents(), take("dryRun=true")); diff != "" || g.stats().LastEtag != 0 {
			t.Errorf("a dry run changed the database:\n%s", diff)
		}
		if diff := cmp.Diff(take(""), take("")); diff != "" {
			t.Errorf("%v (-once +twice)\n%s", kinds, diff)
		}
		must(t, g.Close())
	}
}

func TestImport_DryRunNeedsNoDatabase(t *testing.T) {
	file := `{"Id":1,"Code":"a"}` + "\n{,}\n" + `{"@metadata":{"@id":"` + strings.Repeat("x", 600) + `"}}` + "\n" + `{"Id":1,"Code":"b"}`
	run := func(query string, file io.Reader) transfer.Report {
		r, err := transfer.Import(t.Context(), nil, nil, file, optionsOf(t, "dryRun=true&source=parts.jsonl"+query), ignore)
		must(t, err)
		return r
	}
	r := run("", strings.NewReader(file))
	if !r.DryRun || r.Format != "lines" || r.ProblemCount != 2 || r.Total() != 2 || r.SuggestedID != "Code" ||
		r.SuggestedIDPrefix != "parts/" || !bytes.Contains(r.Preview[0], []byte("-0000001-")) {
		t.Errorf("unexpected report: %+v", r)
	}
	if r = run("&limit=30", strings.NewReader(strings.Repeat("{}\n", 40))); r.Total() != 30 || len(r.Preview) != 20 {
		t.Errorf("%d documents, %d in the preview; want 30 and 20", r.Total(), len(r.Preview))
	}
}
