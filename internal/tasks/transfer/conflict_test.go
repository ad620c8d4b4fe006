package transfer_test

import (
	"bytes"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

func TestExport_IncludesExtensionsThatArrivedDuringAConflict(t *testing.T) {
	ctx := t.Context()
	source := newTargetWithoutCluster(t)
	peer, err := database.Open(database.Options{
		Name: "db1", Dir: "db1", FS: memfs.New(), NodeTag: "B", DatabaseID: "bbbbbbbbbbbbbbbbbbbbbb",
		Now: time.Now, Rand: rand.New(rand.NewPCG(3, 4)), Logger: slog.New(slog.DiscardHandler),
	})
	must(t, err)
	t.Cleanup(func() { must(t, peer.Close()) })
	put(t, peer, "a", `{}`)
	must(t, peer.Do(ctx, &database.ChangeCounters{ID: "a", Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 2}}}))
	must(t, peer.Do(ctx, &database.RestoreSeries{ID: "a", Name: "pulse", Entries: []timeseries.Entry{{At: 1, Values: []float64{60}}}}))
	batch := &database.ReplicationBatch{Source: "B"}
	must(t, peer.View(func(tx *storage.ReadTx) error {
		for c, err := range peer.Store().Feed(tx, 0, bundle.NewKinds(bundle.Counters, bundle.TimeSeries)) {
			must(t, err)
			item, _, err := peer.Store().MakeItem(tx, c)
			must(t, err)
			batch.Items = append(batch.Items, item)
		}
		return nil
	}))

	put(t, source.DB, "a", `{}`)
	other := docstore.Document{ID: "a", ChangeVector: "B:1-bbbbbbbbbbbbbbbbbbbbbb", Data: mustParse(t, `{"n":2}`)}
	must(t, source.Do(ctx, &database.AddConflict{In: docstore.Version{Document: other}}))
	must(t, source.Do(ctx, batch))
	var file bytes.Buffer
	options := uncompressedDumpOptions(dump.DefaultOptions())
	options.OperateOnTypes = dump.KindsOf(dump.Documents, dump.CounterGroups, dump.TimeSeries)
	_, err = transfer.Export(ctx, source.DB, nil, &file, options, ignoreReport)
	must(t, err)
	for _, name := range []string{"likes", "pulse"} {
		if !strings.Contains(file.String(), name) {
			t.Errorf("the dump lacks %q:\n%s", name, &file)
		}
	}
}
