package archive

import (
	"bytes"
	"io"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/zeebo/xxh3"
)

// withChecksums repairs the checksums of a packed file, so that the fuzzer gets past them.
func withChecksums(b []byte) []byte {
	if b = slices.Clone(b); len(b) < headerBytes {
		return b
	}
	le.PutUint64(b[headerSumOff:], xxh3.Hash(b[:headerSumOff]))
	for rest, n := b[headerBytes:], uint64(0); ; n++ {
		length, err := unpacker{}.frameLength(rest)
		if err != nil || length > len(rest) {
			return b
		}
		le.PutUint64(rest[frameSumOff:], xxh3.HashSeed(rest[storedLengthOff:length], n))
		rest = rest[length:]
	}
}

// FuzzPart fuzzes the decoding of a part. The seed parts contain page 1 and the pages 3 to 11, so
// each input is described as a part with the range 1 to 11.
func FuzzPart(f *testing.F) {
	for _, packing := range []Packing{{S2, nil}, {Zstd, nil}, {S2, goodKey}} {
		w := NewPartWriter(packing)
		noError(f, w.Add(3, make([]byte, 9*PageBytes)))
		noError(f, w.Add(1, make([]byte, PageBytes)))
		p, b := w.Finish()
		f.Add(b, p.Pages, p.IndexOff)
	}
	f.Fuzz(func(t *testing.T, b []byte, pages int, indexOff int64) {
		p := Part{Size: int64(len(b)), First: 1, Last: 11, Pages: pages, IndexOff: indexOff}
		if p.check() != nil {
			return
		}
		got := 0
		err := new(PartReader).unpack(withChecksums(b), goodKey, p, func(no storage.PageNo, b []byte) error {
			if got += len(b) / PageBytes; no < p.First || no+storage.PageNo(len(b)/PageBytes)-1 > p.Last {
				t.Fatalf("got %d bytes at page %d, want only pages within the part's range", len(b), no)
			}
			return nil
		})
		if err == nil && got != pages {
			t.Fatalf("unpacked %d pages, want %d", got, pages)
		}
	})
}

func FuzzLog(f *testing.F) {
	file, b := packLog(Packing{Compression: NoCompression}, 3, 5)
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		if records, err := decodeLog(withChecksums(b), nil, file); err == nil && len(records) != 3 {
			t.Fatalf("decoded %d records, want 3", len(records))
		}
	})
}

func FuzzStream(f *testing.F) {
	for _, packing := range packings {
		f.Add(pack(make([]byte, 200), packing, streamContent))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		b = withChecksums(b)
		r, err := newStreamReader("", bytes.NewReader(b), goodKey)
		if err != nil {
			return
		}
		got, err := io.ReadAll(r)
		want, framesErr := r.decodeFrames(b[headerBytes:], 0, FileBytesMax)
		if (err == nil) != (framesErr == nil) || err == nil && !bytes.Equal(got, want) {
			t.Fatalf("decoding as a stream (%v) and all at once (%v) gave different results", err, framesErr)
		}
	})
}

// FuzzDocument fuzzes the decoding of manifests and timeline files. The input is the part of
// the file after the envelope's hash. The hash is computed for each input, so that the fuzzer gets
// past it.
func FuzzDocument(f *testing.F) {
	s := newSampleTarget(f, Packing{})
	for _, name := range []string{s.full.Name(), s.logical.Name(), s.timeline.FileName()} {
		f.Add(name, s.File(name)[envelopeHashEnd:])
	}
	f.Fuzz(func(t *testing.T, name string, rest []byte) {
		b := append([]byte(envelopeStart+envelopeSum(name, rest)), rest...)
		_, _ = DecodeTimeline(name, b, goodKey)
		m, err := DecodeManifest(name, b, goodKey)
		if err != nil {
			return
		}
		for _, o := range m.Objects() {
			if relative, inFolder := strings.CutPrefix(o.Name, join(m.Folder, "")); !inFolder || path.Clean("/"+relative) != "/"+relative {
				t.Fatalf("manifest %q names %q, want a clean path inside its folder", name, o.Name)
			}
		}
		_, _, _ = Merge([]*Backup{{Manifest: *m}})
	})
}

func FuzzNames(f *testing.F) {
	for _, name := range newSampleTarget(f, Packing{}).Names() {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		l := lister{logs: map[string]*LogFolder{}, unclaimed: map[string]*UnclaimedFiles{}}
		l.add(objstore.Object{Name: name})
		classifications := len(l.Other) + len(l.unclaimed) + len(l.metadataFiles)
		for _, log := range l.Logs {
			classifications += len(log.Files) + len(log.Cluster)
		}
		if classifications != 1 {
			t.Fatalf("%q was classified %d times, want once", name, classifications)
		}
	})
}
