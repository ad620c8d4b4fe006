package blob_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// randomContent returns length pseudo-random bytes, determined by seed.
func randomContent(seed byte, length int) []byte {
	b := make([]byte, length)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b) // never fails
	return b
}

// modelTest pairs a store with a model of its expected contents: the bytes of each unfinished
// upload, the blobs, and the numbers of the streams that have become garbage.
type modelTest struct {
	env     *storagetest.Env
	store   *blob.Store
	uploads map[blob.Number][]byte
	blobs   map[blob.Hash]modelBlob
	garbage map[blob.Number]bool
}

type modelBlob struct {
	content    []byte
	references int
	number     blob.Number
}

func (m *modelTest) update(t *rapid.T, fn func(tx *storage.WriteTx)) {
	must(t, m.env.Update(func(tx *storage.WriteTx) error { fn(tx); return nil }))
}

// upload writes a stream with one transaction per chunk, and does not finish the upload. There are
// only two seeds and four lengths, so that uploads often have equal contents.
func (m *modelTest) upload(t *rapid.T) {
	length := rapid.SampledFrom([]int{0, 5000, blob.ChunkBytes, 2*blob.ChunkBytes + 7}).Draw(t, "length")
	data := randomContent(rapid.ByteRange(0, 1).Draw(t, "seed"), length)
	var n blob.Number
	m.update(t, func(tx *storage.WriteTx) {
		var err error
		n, err = m.store.Begin(tx)
		must(t, err)
	})
	if _, active := m.uploads[n]; active || m.garbage[n] {
		t.Fatalf("stream number %d was assigned twice", n)
	}
	index := 0
	for part := range slices.Chunk(data, blob.ChunkBytes) {
		m.update(t, func(tx *storage.WriteTx) { must(t, m.store.WriteChunk(tx, n, index, part)) })
		index++
	}
	m.uploads[n] = data
}

func (m *modelTest) drawUpload(t *rapid.T) (blob.Number, bool) {
	var list []blob.Number
	for n := range m.uploads {
		list = append(list, n)
	}
	slices.Sort(list)
	if len(list) == 0 {
		return 0, false
	}
	return rapid.SampledFrom(list).Draw(t, "upload"), true
}

func (m *modelTest) drawBlob(t *rapid.T) (blob.Hash, bool) {
	var list []blob.Hash
	for h := range m.blobs {
		list = append(list, h)
	}
	slices.SortFunc(list, func(a, b blob.Hash) int { return bytes.Compare(a[:], b[:]) })
	if len(list) == 0 {
		return blob.Hash{}, false
	}
	return rapid.SampledFrom(list).Draw(t, "blob"), true
}

func (m *modelTest) finish(t *rapid.T) {
	n, ok := m.drawUpload(t)
	if !ok {
		return
	}
	data := m.uploads[n]
	h := blob.Hash(sha256.Sum256(data))
	m.update(t, func(tx *storage.WriteTx) {
		b, err := m.store.Finish(tx, n, h, int64(len(data)))
		must(t, err)
		model, exists := m.blobs[h]
		if exists {
			m.garbage[n] = true
		} else {
			model = modelBlob{content: data, number: n}
		}
		model.references++
		m.blobs[h] = model
		if want := (blob.Blob{Hash: h, Length: int64(len(data)), References: int64(model.references), Number: model.number}); b != want {
			t.Fatalf("Finish = %+v, want %+v", b, want)
		}
	})
	delete(m.uploads, n)
	m.update(t, func(tx *storage.WriteTx) {
		for _, err := range []error{m.store.WriteChunk(tx, n, 0, []byte{1}), m.store.Abandon(tx, n)} {
			if !errors.As(err, new(*blob.UploadError)) {
				t.Fatalf("operation on a finished upload: got %v, want an *UploadError", err)
			}
		}
	})
}

func (m *modelTest) abandon(t *rapid.T) {
	n, ok := m.drawUpload(t)
	if !ok {
		return
	}
	m.update(t, func(tx *storage.WriteTx) { must(t, m.store.Abandon(tx, n)) })
	delete(m.uploads, n)
	m.garbage[n] = true
}

func (m *modelTest) retain(t *rapid.T) {
	h, ok := m.drawBlob(t)
	if !ok {
		return
	}
	m.update(t, func(tx *storage.WriteTx) { _, err := m.store.Retain(tx, h); must(t, err) })
	model := m.blobs[h]
	model.references++
	m.blobs[h] = model
}

func (m *modelTest) release(t *rapid.T) {
	h, ok := m.drawBlob(t)
	if !ok {
		return
	}
	m.update(t, func(tx *storage.WriteTx) { must(t, m.store.Release(tx, h)) })
	model := m.blobs[h]
	if model.references--; model.references > 0 {
		m.blobs[h] = model
		return
	}
	delete(m.blobs, h)
	m.garbage[model.number] = true
}

// clean removes some or all garbage. Sometimes it also drops the unfinished uploads.
func (m *modelTest) clean(t *rapid.T) {
	limit := rapid.SampledFrom([]int{0, 1, 2, 1000}).Draw(t, "chunks")
	dropUploads := rapid.Bool().Draw(t, "dropUploads")
	m.update(t, func(tx *storage.WriteTx) {
		before := countChunks(tx)
		more, err := cleanStreams(tx, m.store, limit, func(blob.Number) bool { return !dropUploads })
		must(t, err)
		if removed := before - countChunks(tx); removed > limit || more && removed != limit {
			t.Fatalf("removed %d chunks, more = %v; want at most %d, and exactly that many if more is true",
				removed, more, limit)
		}
	})
	// The limit may have left an upload partly removed, which the model cannot represent, so remove
	// all uploads completely.
	if dropUploads {
		for n := range m.uploads {
			delete(m.uploads, n)
			m.garbage[n] = true
		}
		m.update(t, func(tx *storage.WriteTx) {
			_, err := cleanStreams(tx, m.store, 1000, func(blob.Number) bool { return false })
			must(t, err)
		})
		clear(m.garbage)
	}
}

// cleanStreams removes up to limit chunks of garbage and of uploads for which isActive returns
// false. It reports whether more remain.
func cleanStreams(tx *storage.WriteTx, s *blob.Store, limit int, isActive func(blob.Number) bool) (more bool, err error) {
	var list []blob.UnreferencedStream
	for stream, err := range s.UnreferencedStreams(tx) {
		if err != nil {
			return false, err
		}
		list = append(list, stream)
	}
	for _, stream := range list {
		if stream.Upload && isActive(stream.Number) {
			continue
		}
		removed, done, err := s.Clean(tx, stream.Number, limit)
		if err != nil || !done {
			return true, err
		}
		limit -= removed
	}
	return false, nil
}

// countChunks returns the number of chunk rows.
func countChunks(tx storage.Tx) int {
	rows, _ := tx.Sections("blob-chunks")
	return int(rows.State().Rows)
}

func (m *modelTest) checkModel(t *rapid.T) {
	must(t, m.env.View(func(tx *storage.ReadTx) error {
		for h, want := range m.blobs {
			r, err := m.store.Open(tx, h)
			must(t, err)
			if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want.content) || r.Blob().References != int64(want.references) {
				t.Fatalf("content of %d bytes: got %d bytes, %d references, %v; want the content and references of the model", len(want.content), len(got), r.Blob().References, err)
			}
		}
		if got := m.store.Stats(tx).Blobs; got != int64(len(m.blobs)) {
			t.Fatalf("%d blobs are counted, want %d", got, len(m.blobs))
		}
		for err := range m.store.Check(tx) {
			t.Fatalf("check: %v", err)
		}
		return nil
	}))
}

// Random sequences of operations leave the store consistent and equal to the model. The upload and
// finish actions are listed twice, so that they are drawn more often than the others.
func TestStore_MatchesModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		m := &modelTest{
			env: storagetest.NewEnv(t), store: blob.New(), uploads: map[blob.Number][]byte{}, blobs: map[blob.Hash]modelBlob{}, garbage: map[blob.Number]bool{},
		}
		defer m.env.MustClose(t)
		t.Repeat(map[string]func(*rapid.T){
			"upload": m.upload, "upload again": m.upload, "finish": m.finish, "finish again": m.finish, "abandon": m.abandon, "retain": m.retain,
			"release": m.release, "clean": m.clean,
			"": m.checkModel,
		})
		// Releasing every reference must leave the store empty.
		for h, model := range m.blobs {
			for range model.references {
				m.update(t, func(tx *storage.WriteTx) { must(t, m.store.Release(tx, h)) })
			}
		}
		m.update(t, func(tx *storage.WriteTx) {
			_, err := cleanStreams(tx, m.store, 1000, func(blob.Number) bool { return false })
			must(t, err)
		})
		must(t, m.env.View(func(tx *storage.ReadTx) error {
			rows, ok := tx.Sections("blob-chunks")
			if s := m.store.Stats(tx); s != (blob.Stats{}) || ok && rows.State().Rows != 0 {
				t.Fatalf("Stats() = %+v after releasing everything, want zero and no chunks", s)
			}
			return nil
		}))
	})
}

// A reader can seek to any offset, and satisfies the contracts of package io.
func TestReader_ReadsRanges(t *testing.T) {
	env := storagetest.NewEnv(t)
	defer env.MustClose(t)
	s, data := blob.New(), randomContent(7, 2*blob.ChunkBytes+100)
	h := blob.Hash(sha256.Sum256(data))
	must(t, env.Update(func(tx *storage.WriteTx) error {
		n, err := s.Begin(tx)
		must(t, err)
		for index := range 3 {
			must(t, s.WriteChunk(tx, n, index, data[index*blob.ChunkBytes:min(len(data), (index+1)*blob.ChunkBytes)]))
		}
		_, err = s.Finish(tx, n, h, int64(len(data)))
		return err
	}))
	must(t, env.View(func(tx *storage.ReadTx) error {
		r, err := s.Open(tx, h)
		must(t, err)
		for _, from := range []int64{0, 1, blob.ChunkBytes - 1, blob.ChunkBytes, 2*blob.ChunkBytes + 99, int64(len(data)), int64(len(data)) + 5} {
			_, err := r.Seek(from, io.SeekStart)
			must(t, err)
			var got bytes.Buffer
			if _, err := io.Copy(&got, r); err != nil || !bytes.Equal(got.Bytes(), data[min(from, int64(len(data))):]) {
				t.Errorf("read from offset %d = %d bytes, %v, want the rest of the content", from, got.Len(), err)
			}
		}
		if _, err := r.Seek(-1, io.SeekStart); err == nil {
			t.Error("Seek accepted a negative offset")
		}
		_, err = r.Seek(0, io.SeekStart)
		must(t, err)
		return iotest.TestReader(struct{ io.ReadSeeker }{r}, data)
	}))
	must(t, env.View(func(tx *storage.ReadTx) error {
		if _, err := s.Open(tx, blob.Hash{1}); fault.Of(err) != fault.NotFound {
			t.Errorf("Open(unknown hash) = %v, want kind NotFound", err)
		}
		return nil
	}))
}

func TestHash_RoundTripsAsBase64(t *testing.T) {
	h := blob.Hash(sha256.Sum256(nil))
	text := h.String()
	if text != "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=" { // the well-known SHA-256 of empty input
		t.Errorf("String() = %s, want the base64 SHA-256 of empty input", text)
	}
	if parsed, ok := blob.ParseHash(text); !ok || parsed != h {
		t.Errorf("ParseHash = %v, %v, want the original hash", parsed, ok)
	}
	for _, bad := range []string{"", text[1:], text + "=", "A" + text, fmt.Sprint("!", text[1:])} {
		if _, ok := blob.ParseHash(bad); ok {
			t.Errorf("ParseHash accepted %q", bad)
		}
	}
}
