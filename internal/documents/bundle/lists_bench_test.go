package bundle_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// An extensionKind adds named extensions to the document "d". An attachment contains its name.
type extensionKind struct {
	name string
	add  func(s *bundle.Store, tx *storage.WriteTx, name string) error
}

func extensionKinds() []extensionKind {
	return []extensionKind{
		{"attachments", func(s *bundle.Store, tx *storage.WriteTx, name string) error {
			_, err := s.PutAttachment(tx, bundle.PutAttachment{DocumentID: "d", Name: name, Content: newContent(name)})
			return err
		}},
		{"counters", func(s *bundle.Store, tx *storage.WriteTx, name string) error {
			_, err := s.ChangeCounters(tx, "d", []counter.Op{{Kind: counter.Increment, Name: name, Value: 1}})
			return err
		}},
		{"series", func(s *bundle.Store, tx *storage.WriteTx, name string) error {
			entries := []timeseries.Entry{{At: 1000, Values: []float64{1}}}
			_, err := s.ChangeSeries(tx, bundle.SeriesChange{ID: "d", Name: name, Appends: entries})
			return err
		}},
	}
}

// addAll adds the named extensions in one transaction.
func (k extensionKind) addAll(t testing.TB, r *replica, names ...string) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, err := r.store.WithDeferredLists(tx, func() (err error) {
			for i := 0; i < len(names) && err == nil; i++ {
				err = k.add(r.store, tx, names[i])
			}
			return err
		})
		return err
	})
}

// shuffledNames returns n distinct names.
func shuffledNames(n int) (names []string) {
	for i := range uint32(n) {
		names = append(names, fmt.Sprintf("Name-%08x", i*2654435761))
	}
	return names
}

// A link replicates changes, with the contents of their attachments.
type link struct {
	from, to *replica
	etag     int64
}

// send applies the new changes in one transaction.
func (l *link) send(t testing.TB) {
	t.Helper()
	var items []bundle.Item
	for _, encoded := range l.from.feed(t, l.etag) {
		item, _, err := bundle.DecodeItem(encoded)
		if err != nil {
			t.Fatal(err)
		}
		items = append(items, item)
	}
	l.from.view(t, func(tx *storage.ReadTx) { l.etag, _ = l.from.store.LastEtag(tx) })
	contents := func(h blob.Hash) (bundle.Content, bool) {
		var text strings.Builder
		l.from.view(t, func(tx *storage.ReadTx) {
			if content, err := l.from.store.Blobs().Open(tx, h); err == nil {
				_, _ = content.WriteTo(&text)
			}
		})
		return newContent(text.String()), text.Len() > 0
	}
	l.to.update(t, func(tx *storage.WriteTx) error {
		retained, _, err := l.to.store.RetainContents(tx, items, contents)
		for i := 0; i < len(items) && err == nil; i++ {
			err = l.to.store.Apply(tx, &items[i], nil)
		}
		if err != nil {
			return err
		}
		return l.to.store.ReleaseContents(tx, retained)
	})
}

// BenchmarkAddExtensions adds n extensions to one document.
func BenchmarkAddExtensions(b *testing.B) {
	open := func(b *testing.B, tag string) *replica {
		b.Helper()
		random := rand.New(rand.NewPCG(1, 2))
		env, err := storage.Open(storage.Options{FS: memfs.New(memfs.WithoutCrashTracking()), Dir: "db", Now: time.Now, Rand: random})
		if err != nil {
			b.Fatal(err)
		}
		return &replica{env: env, store: bundle.New(bundle.Options{NodeTag: tag, DatabaseID: tag + databaseID[1:], Now: time.Now, Rand: random})}
	}
	for _, mode := range []struct {
		name                                string
		size                                int
		isBatch, hasRevisions, isReplicated bool
	}{
		{name: "each", size: 300},
		{name: "batch", size: 300, isBatch: true},
		{name: "revisions", size: 100, hasRevisions: true},
		{name: "replicate-each", size: 50, isReplicated: true},
		{name: "replicate-batch", size: 300, isBatch: true, isReplicated: true},
	} {
		run := func(b *testing.B, kind extensionKind, n int) {
			b.Helper()
			l := link{from: open(b, "A"), to: open(b, "B")}
			defer func() { _, _ = l.from.env.Close(), l.to.env.Close() }()
			if mode.hasRevisions {
				l.from.store.Configure(func(cfg *docpolicy.Config) {
					cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
				})
			}
			l.from.put(b, "d")
			batchSize := 1
			if mode.isBatch {
				batchSize = n
			}
			for names := range slices.Chunk(shuffledNames(n), batchSize) {
				kind.addAll(b, l.from, names...)
				if mode.isReplicated {
					l.send(b)
				}
			}
		}
		for _, kind := range extensionKinds() {
			for _, n := range []int{mode.size, 10 * mode.size} {
				b.Run(fmt.Sprintf("%s/%s/%d", mode.name, kind.name, n), func(b *testing.B) {
					b.ReportAllocs()
					for b.Loop() {
						run(b, kind, n)
					}
				})
			}
		}
	}
}
