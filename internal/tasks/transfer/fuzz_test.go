package transfer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// testTime is the fixed time of the test clock.
var testTime = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

// importTarget is a database to import into, with a fake cluster that records the proposed
// commands.
type importTarget struct {
	*database.DB
	t                testing.TB
	cluster          fakeCluster
	missedAttachment bool // an attachment was skipped because its content was missing
}

// newTarget opens a database on fsys. emptyCluster comes from newEmptyCluster; it may be nil if the
// test reads no compare-exchange values or identities.
func newTarget(t testing.TB, fsys vfs.FS, emptyCluster *cluster.Cluster) *importTarget {
	t.Helper()
	engine := script.New(script.Options{})
	t.Cleanup(engine.Close)
	db, err := database.Open(database.Options{
		Name: "db1", Dir: "db1", FS: fsys, NodeTag: "A", DatabaseID: "0123456789012345678901",
		Now: func() time.Time { return testTime }, Rand: rand.New(rand.NewPCG(1, 2)), Scripts: engine,
		Logger: slog.New(slog.DiscardHandler), Storage: database.StorageOptions{JournalBytesMin: 64 << 10, ManualFlush: true},
	})
	must(t, err)
	return &importTarget{
		DB: db, t: t, cluster: fakeCluster{emptyCluster: emptyCluster, exchanges: map[string]string{}, identities: map[string]int64{}, record: map[string]string{}},
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fakeCluster is a transfer.Cluster that records the effects of the commands proposed to it in its
// maps. Reads do not see those effects: Record returns an empty record, and ViewValues reads from
// emptyCluster, a real cluster without compare-exchange values or identities.
type fakeCluster struct {
	emptyCluster *cluster.Cluster
	exchanges    map[string]string
	identities   map[string]int64
	record       map[string]string
}

func (c *fakeCluster) Record() (*state.Database, error) { return &state.Database{Name: "db1"}, nil }

func (c *fakeCluster) ViewValues(read func(*values.View) error) error {
	return c.emptyCluster.ViewValues("db1", read)
}

func (c *fakeCluster) Propose(_ context.Context, cmd state.Command) error {
	switch cmd := cmd.(type) {
	case values.Transaction:
		for _, w := range cmd.Exchanges {
			c.exchanges[w.Key] = string(w.Value)
		}
	case values.SeedIdentity:
		c.identities[cmd.Identity] = max(c.identities[cmd.Identity], cmd.Value)
	case state.PutRecordFields:
		name, _, _ := strings.Cut(string(cmd.Fields), ":")
		c.record[name] = string(cmd.Fields)
	case state.PutCode:
		c.record[string(cmd.Kind)] = string(cmd.Put)
	case state.PutBackup:
		c.record["backup "+cmd.Backup.Name] = string(cmd.Backup.Definition)
	case state.PutOngoingTask:
		c.record["task "+cmd.Task.Name] = string(cmd.Task.Definition)
	case state.PutClientConfiguration:
		c.record["Client"] = string(cmd.Configuration)
	default:
		return fmt.Errorf("unexpected command %T", cmd)
	}
	return nil
}

// newEmptyCluster returns a cluster with one database that has no compare-exchange values or
// identities.
func newEmptyCluster(t testing.TB) *cluster.Cluster {
	t.Helper()
	c, err := cluster.Open(cluster.Options{
		FS: memfs.New(memfs.WithoutCrashTracking()), Dir: "System", Now: func() time.Time { return testTime }, Rand: rand.New(rand.NewPCG(1, 2)),
		Logger: slog.New(slog.DiscardHandler), Ticks: make(chan time.Time), NodeURL: "http://a",
	})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	id := strings.Repeat("A", 22)
	_, err = c.Propose(t.Context(), cluster.Proposal{
		Command: state.CreateDatabase{Name: "db1", DatabaseID: id, TopologyID: id, ClusterTransactionID: id, ReplicationFactor: 1},
	})
	must(t, err)
	return c
}

// importFile imports all kinds of items from a file. A document without an ID gets "made/" followed
// by the value of its field n.
func (tg *importTarget) importFile(file io.Reader, o transfer.ImportOptions) (transfer.Report, error) {
	return tg.importWithReports(file, o, ignoreReport)
}

func (tg *importTarget) importWithReports(file io.Reader, o transfer.ImportOptions, onReport func(transfer.Report)) (transfer.Report, error) {
	o.Options, o.Now = dump.DefaultOptions(), testTime
	o.OperateOnTypes, o.IDProperty, o.IDPrefix = dump.KindsAll, "n", "made/"
	report, err := transfer.Import(context.Background(), tg.DB, &tg.cluster, file, o, onReport)
	for _, note := range report.Notes {
		tg.missedAttachment = tg.missedAttachment || strings.Contains(note, "its content did not come")
	}
	return report, err
}

// vectorPattern matches change vectors, which depend on the order of the writes.
var vectorPattern = regexp.MustCompile(`"(@change-vector|ChangeVector)":"[^"]*"`)

// contents checks the database's consistency, and returns all of its data: the items of an export,
// and the cluster state.
func (tg *importTarget) contents() []string {
	tg.t.Helper()
	must(tg.t, tg.View(func(tx *storage.ReadTx) error {
		for problem := range tg.Store().Check(tx) {
			tg.t.Errorf("check: %v", problem)
		}
		return nil
	}))
	o := transfer.ExportOptions{Options: dump.DefaultOptions(), Form: dump.Dump, Now: testTime}
	o.OperateOnTypes, o.CompressionAlgorithm = dump.KindsAll, dump.Plain
	var file bytes.Buffer
	_, err := transfer.Export(context.Background(), tg.DB, &tg.cluster, &file, o, ignoreReport)
	must(tg.t, err)
	lines := strings.Split(vectorPattern.ReplaceAllString(file.String(), ""), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSuffix(line, ",")
	}
	slices.Sort(lines) // tombstones are exported in etag order, which may differ
	return append(lines, fmt.Sprint(tg.cluster.exchanges, tg.cluster.identities, tg.cluster.record))
}

// sampleDump returns an export with a few items of most kinds. The fake cluster has no identities
// or compare-exchange values to export, so one of each is added to the text.
func sampleDump(t testing.TB, emptyCluster *cluster.Cluster) []byte {
	t.Helper()
	source := newTarget(t, memfs.New(memfs.WithoutCrashTracking()), emptyCluster)
	defer func() { must(t, source.Close()) }()
	source.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	for i := range 4 {
		id := fmt.Sprintf("users/%d", i)
		put(t, source.DB, id, fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"Users"}}`, i))
		uploads := source.NewUploads()
		content, err := uploads.Read(t.Context(), strings.NewReader(strings.Repeat("x", i)))
		must(t, err)
		must(t, source.Do(t.Context(), &database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: "a", Content: content}}))
		uploads.Close()
		must(t, source.Do(t.Context(), &database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: int64(i)}}}))
		must(t, source.Do(t.Context(), &database.ChangeSeries{
			In: bundle.SeriesChange{ID: id, Name: "HR", Appends: []timeseries.Entry{{At: 1, Values: []float64{1, float64(i)}, Tag: "t"}}},
		}))
	}
	put(t, source.DB, "x", `{}`)
	must(t, source.Do(t.Context(), &database.Delete{ID: "users/3"}))
	o := transfer.ExportOptions{Options: dump.DefaultOptions(), Form: dump.Dump, Now: testTime}
	o.OperateOnTypes, o.CompressionAlgorithm = dump.KindsAll, dump.Plain
	var file bytes.Buffer
	_, err := transfer.Export(t.Context(), source.DB, &source.cluster, &file, o, ignoreReport)
	must(t, err)
	return bytes.Replace(file.Bytes(), []byte("\n}"), []byte(`,
"Identities":[
{"Key":"users|","Value":7}
],
"CompareExchange":[
{"Key":"k","Value":{"Object":1}}
]}`), 1)
}

var errReset = errors.New("connection reset")

// importWithResumes imports a file whose reader fails at breakOffset the first time. It then
// resumes repeatedly with the whole file, each time getting past one more invalid item. It returns
// the error of the last import.
func (tg *importTarget) importWithResumes(file []byte, o transfer.ImportOptions, breakOffset int) error {
	tg.t.Helper()
	_, err := tg.importFile(io.MultiReader(bytes.NewReader(file[:breakOffset]), readerFunc(func([]byte) (int, error) { return 0, errReset })), o)
	for retry := true; retry; {
		if stopped, ok := errors.AsType[*transfer.StoppedError](err); ok {
			before := o.ResumeFrom
			o.ResumeFrom, o.ResumeCompleteness, err = transfer.ParseMarker(stopped.Report.Mark)
			must(tg.t, err)
			if o.ResumeFrom == before && o.ProblemsMax > 0 {
				tg.t.Fatalf("the import makes no progress beyond %s: %v", before, stopped.Err)
			}
			if _, isProblem := errors.AsType[*transfer.TooManyProblemsError](stopped.Err); isProblem {
				o.ProblemsMax = 1 // tolerate the problem at which it stopped
			}
		}
		_, err = tg.importFile(bytes.NewReader(file), o)
		_, retry = errors.AsType[*transfer.TooManyProblemsError](err)
	}
	if stopped, ok := errors.AsType[*transfer.StoppedError](err); ok {
		return stopped.Err
	}
	return err
}

// FuzzImport checks, for any file, that each item is either stored or reported with its position,
// and that the database stays consistent. An import that is interrupted, and that stops at each
// problem, must produce the same database as an uninterrupted one.
//
// Besides the file, the fuzzer chooses the dump.Format (0 detects it), the offset at which the
// reader fails, and a batch size of 1 to 8 items.
func FuzzImport(f *testing.F) {
	emptyCluster := newEmptyCluster(f)
	file := sampleDump(f, emptyCluster)
	f.Add(file, uint8(0), uint16(len(file)/2), uint8(3))
	f.Add(bytes.ReplaceAll(file, []byte(`"users/1"`), []byte(`"users/2"`)), uint8(0), uint16(700), uint8(2))
	f.Add(bytes.ReplaceAll(file, []byte(`"Size":2`), []byte(`"Size":3`)), uint8(0), uint16(0), uint8(1))
	for _, text := range []string{
		"{\"n\":1}\n{\"n\":1,\"a\":2}\n{}\n{\"n\":[]\n{\"@metadata\":{\"@id\":\"x|\"}}\n",
		`[{"n":"a","@metadata":{"@expires":"2020-01-01","@collection":5}},{"n":2}]`,
		"@id,@collection,n\na,Users,1\nb,Users\n,,3\na,Orders,4,5\n",
		`{"BuildVersion":1,"CompareExchange":[{"Key":"k","Value":{"Object":1}}],"Identities":[{"Key":"i","Value":3}],"Docs":[{"@metadata":{"@id":"a"}},{"@metadata":{"@id":""}},{}]}`,
	} {
		f.Add([]byte(text), uint8(0), uint16(len(text)/2), uint8(2))
	}
	f.Fuzz(func(t *testing.T, file []byte, format uint8, breakOffset uint16, batchSize uint8) {
		o := transfer.ImportOptions{Read: dump.ReadOptions{Format: dump.Format(format % 6)}, ProblemsMax: int64(len(file))}
		o.SetBatchSize(1 + int(batchSize)%8)
		uninterrupted, resumed := newTarget(t, memfs.New(memfs.WithoutCrashTracking()), emptyCluster), newTarget(t, memfs.New(memfs.WithoutCrashTracking()), emptyCluster)
		defer func() { must(t, errors.Join(uninterrupted.Close(), resumed.Close())) }()
		report, err := uninterrupted.importFile(bytes.NewReader(file), o)
		wantAllAccountedFor(t, uninterrupted, file, o, &report)
		o.ProblemsMax = 0
		resumedErr := resumed.importWithResumes(file, o, min(int(breakOffset), len(file)))
		if stopped, ok := errors.AsType[*transfer.StoppedError](err); ok {
			err = stopped.Err
		}
		if fmt.Sprint(err) != fmt.Sprint(resumedErr) {
			t.Errorf("the uninterrupted import returned %v and the resumed import %v, want the same error", err, resumedErr)
		}
		if uninterrupted.missedAttachment || resumed.missedAttachment {
			// Skip the comparison, because the databases may rightly differ. If a document occurs
			// twice, its second version can remove the only reference to an attachment content,
			// which deletes the content. The uninterrupted import then lacks it for later items,
			// while the resumed import reads it again.
			return
		}
		if diff := cmp.Diff(uninterrupted.contents(), resumed.contents()); diff != "" {
			t.Errorf("contents differ (-uninterrupted +resumed)\n%s\nreport: %+v", diff, report)
		}
	})
}

// wantAllAccountedFor reads the file again, and checks that each document is in the database or
// among the problems, unless a later item with the same ID replaced it.
func wantAllAccountedFor(t testing.TB, tg *importTarget, file []byte, o transfer.ImportOptions, report *transfer.Report) {
	t.Helper()
	problemItems := map[int64]bool{}
	for _, p := range report.Problems {
		if p.Line < 1 || p.Column < 1 || p.Message == "" {
			t.Errorf("problem = %+v, want a line, a column and a message", p)
		}
		problemItems[p.Item] = true
	}
	for kind, c := range report.Items {
		if kind == dump.Attachments.String() {
			// attachments that lack their content count as skipped without having been read, so
			// these counts need not add up
			continue
		}
		if c.WrittenCount+c.SkippedCount > c.ReadCount || c.ReadCount > c.WrittenCount+c.SkippedCount+c.ErroredCount {
			t.Errorf("counts of %s = %+v, want written+skipped <= read <= written+skipped+errored", kind, c)
		}
	}
	mark, err := dump.ParseMark(report.Mark)
	if err != nil || report.ProblemCount > int64(len(report.Problems)) {
		return // the file was rejected outright, or has more problems than the report lists
	}
	r, err := dump.Open(bytes.NewReader(file), o.Read)
	must(t, err)
	defer func() { must(t, r.Close()) }()
	stored := documentsByID(t, tg.DB)
	latestByID := map[string]jsondoc.Doc{}
	for {
		item, err := r.Next()
		if _, ok := errors.AsType[*dump.ItemError](err); ok {
			continue
		}
		if err != nil || item.Ordinal >= mark.Items {
			break
		}
		id, _ := item.Doc.Root().Path("@metadata.@id")
		deleted, _ := item.Doc.Root().Field("Id")
		switch {
		case problemItems[item.Ordinal]:
		case item.Kind == dump.Documents && id.Str() != "":
			latestByID[strings.ToLower(id.Str())] = slices.Clone(item.Doc)
		case item.Kind == dump.Tombstones:
			delete(latestByID, strings.ToLower(deleted.Str()))
		}
	}
	for id, text := range stored {
		if found := latestByID[strings.ToLower(id)]; found != nil {
			delete(latestByID, strings.ToLower(id))
			if inFile, inDatabase := userFields(found), userFields(mustParse(t, text)); !slices.Equal(inFile, inDatabase) {
				t.Errorf("document %q has the fields %q, want %q as in the file", id, inDatabase, inFile)
			}
		}
	}
	if len(latestByID) > 0 {
		t.Errorf("documents are neither stored nor reported: %v", slices.Collect(maps.Keys(latestByID)))
	}
}

func mustParse(t testing.TB, text string) jsondoc.Doc {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	must(t, err)
	return doc
}

// userFields returns the fields of a document other than @metadata, each as "name:value".
func userFields(doc jsondoc.Doc) (properties []string) {
	for name, value := range doc.Root().Fields() {
		if name != "@metadata" {
			properties = append(properties, name+":"+string(value.Raw()))
		}
	}
	return properties
}
