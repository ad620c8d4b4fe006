package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

var (
	noon      = time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	shopOwner = Owner{DatabaseID: "shop-id", Task: 7}
	goodKey   = NewKey(&[KeyBytes]byte{1})
	otherKey  = NewKey(&[KeyBytes]byte{2})
	// packings lists each compression, with and without encryption.
	packings = []Packing{{S2, nil}, {Zstd, nil}, {NoCompression, nil}, {S2, goodKey}, {Zstd, goodKey}, {NoCompression, goodKey}}
)

// secretText is the content of the sample pages, records and streams. It must not be readable in an
// encrypted file.
const secretText = "the clear text of a document"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantDamage(t *testing.T, err error, name string) {
	t.Helper()
	if d, ok := errors.AsType[*DamagedError](err); !ok || d.Name != name {
		t.Fatalf("got %v, want damage of %q", err, name)
	}
}

// samplePages returns n pages that compress about as well as documents. For every fifth seed they
// are random bytes.
func samplePages(seed uint64, n int) []byte {
	b := bytes.Repeat([]byte(secretText), n*PageBytes/len(secretText)+1)[:n*PageBytes]
	noise := rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)})
	if seed%5 == 4 {
		_, _ = noise.Read(b)
	}
	for at := 0; at < len(b); at += 256 {
		_, _ = noise.Read(b[at : at+48])
	}
	return b
}

// sampleRecord returns the record of transaction tx, committed tx seconds after noon. Its hash is
// an arbitrary function of tx, so that consecutive records form a valid hash chain.
func sampleRecord(tx storage.TxID) storage.LogRecord {
	at := storage.LogPoint{Tx: tx, Hash: uint64(tx) * 31, Time: noon.Add(time.Duration(tx) * time.Second)}
	return storage.LogRecord{LogPoint: at, Prev: uint64(tx-1) * 31, Bytes: fmt.Appendf(nil, "%s %d", secretText, tx)}
}

func packLog(p Packing, first, last storage.TxID) (LogFile, []byte) {
	w := NewLogWriter(p)
	for tx := first; tx <= last; tx++ {
		_ = must(0, w.Add(sampleRecord(tx)))
	}
	return w.Finish()
}

// sampleTarget is a target with every kind of file. It has a chain of a full and an incremental
// snapshot, and a chain of one logical backup: three manifests and two README.txt files. It also
// has a timeline with its timeline file, one log file (transactions 4 to 9) and one file of cluster
// data. Only the full snapshot has an index, named "orders.1f".
type sampleTarget struct {
	*targettest.Memory
	packing                    Packing
	timeline                   Timeline
	full, incremental, logical Manifest
}

func newSampleTarget(t testing.TB, p Packing) *sampleTarget {
	t.Helper()
	s := &sampleTarget{Memory: targettest.New(), packing: p}
	s.timeline = Timeline{Owner: shopOwner, Database: "Shop / 🛒", Node: "A", Encrypted: p.Key != nil}
	s.timeline.Start(noon, nil)
	noError(t, s.timeline.Put(t.Context(), s, p.Key, time.Time{}))
	s.full = Manifest{
		Kind: Snapshot, Owner: shopOwner, Database: s.timeline.Database, Node: "A", Timeline: s.timeline.Name(), Time: noon,
		Encrypted: p.Key != nil, Continuous: true,
	}
	s.incremental, s.logical = s.full, s.full
	s.full.StartChain(noon, nil)
	s.full.Documents, s.full.Indexes = s.putEnvironment(t, &s.full, "", 0, 3), []Environment{*s.putEnvironment(t, &s.full, "orders.1f", 0, 1)}
	s.full.Cluster = s.putStream(t, func(f Stream) string { return s.full.ClusterName(f) })
	noError(t, s.full.Put(t.Context(), s, p.Key))
	s.incremental.ExtendChain(&s.full, noon, nil)
	s.incremental.Documents = s.putEnvironment(t, &s.incremental, "", 3, 6)
	noError(t, s.incremental.Put(t.Context(), s, p.Key))
	s.logical.Kind, s.logical.Timeline = Logical, ""
	s.logical.StartChain(noon.Add(time.Second), nil)
	s.logical.Export = s.putStream(t, func(Stream) string { return s.logical.ExportName() })
	noError(t, s.logical.Put(t.Context(), s, p.Key))
	s.putLogFile(t, 4, 9)
	f, b, err := s.timeline.PackCluster(ClusterFile{Index: 12, Time: noon, Tx: 9}, []byte(secretText), p)
	noError(t, err)
	noError(t, PutBytes(t.Context(), s, f.Object, b, time.Time{}))
	return s
}

func (s *sampleTarget) putLogFile(t testing.TB, first, last storage.TxID) LogFile {
	t.Helper()
	f, b := packLog(s.packing, first, last)
	f.Name = s.timeline.LogName(f)
	noError(t, PutBytes(t.Context(), s, f.Object, b, time.Time{}))
	return f
}

func (s *sampleTarget) putStream(t testing.TB, name func(Stream) string) *Stream {
	t.Helper()
	var b bytes.Buffer
	w := NewStreamWriter(&b, s.packing)
	_ = must(w.Write([]byte(secretText)))
	f := must(w.Finish())
	f.Name = name(f)
	noError(t, PutBytes(t.Context(), s, f.Object, b.Bytes(), time.Time{}))
	return &f
}

// putEnvironment stores one part with a single page, and a tail with the two transactions after
// start, as files of the backup m. name and since become the Name and Since of the returned
// Environment.
func (s *sampleTarget) putEnvironment(t testing.TB, m *Manifest, name string, since, start storage.TxID) *Environment {
	t.Helper()
	w := NewPartWriter(s.packing)
	noError(t, w.Add(2, samplePages(uint64(start), 1)))
	part, b := w.Finish()
	part.Name = m.PartName(part)
	noError(t, PutBytes(t.Context(), s, part.Object, b, time.Time{}))
	tail, b := packLog(s.packing, start+1, start+2)
	tail.Name = m.TailName(tail)
	noError(t, PutBytes(t.Context(), s, tail.Object, b, time.Time{}))
	return &Environment{
		Name: name, Header: []byte("header"), Since: since, Start: sampleRecord(start).LogPoint,
		End: sampleRecord(start + 2).LogPoint, Parts: []Part{part}, Tail: []LogFile{tail},
	}
}

func TestPart_RoundTrip(t *testing.T) {
	for seed, packing := range packings {
		rng, target := rand.New(rand.NewPCG(uint64(seed), 0)), targettest.New()
		w, reader := NewPartWriter(packing), PartReader{}
		for round, pages := range []int{1, 150, 8} { // reuses the writer and the reader
			want, got := map[storage.PageNo]string{}, map[storage.PageNo]string{}
			collectPages := func(all map[storage.PageNo]string) func(storage.PageNo, []byte) error {
				return func(no storage.PageNo, b []byte) error {
					for page := range slices.Chunk(b, PageBytes) {
						all[no], no = string(page), no+1
					}
					return nil
				}
			}
			for w.Pages() < pages {
				no, b := storage.PageNo(rng.IntN(200)), samplePages(rng.Uint64N(1000), min(1+rng.IntN(20), pages-w.Pages()))
				noError(t, errors.Join(w.Add(no, b), collectPages(want)(no, b)))
			}
			part, b := w.Finish()
			part.Name = fmt.Sprint(round)
			noError(t, PutBytes(t.Context(), target, part.Object, b, time.Time{}))
			noError(t, reader.Read(t.Context(), target, packing.Key, part, collectPages(got)))
			index := must(OpenPart(t.Context(), target, packing.Key, part))
			frames := append(must(index.ReadFrames(t.Context(), target, 0, 1)), must(index.ReadFrames(t.Context(), target, 1, 99))...)
			for no := range storage.PageNo(230) {
				frame, off, found := index.Locate(no)
				if got[no] != want[no] || found != (want[no] != "") || found && string(frames[frame][off:][:PageBytes]) != want[no] {
					t.Fatalf("packing %d, part %d: page %d differs", seed, round, no)
				}
			}
		}
	}
}

// A range read cannot check the part's SHA-256, so every byte must be covered by another checksum.
func TestPart_RangeReadsDetectEachChangedByte(t *testing.T) {
	for _, packing := range []Packing{{}, {Zstd, goodKey}} {
		w, target := NewPartWriter(packing), targettest.New()
		noError(t, w.Add(5, make([]byte, PageBytes)))
		part, b := w.Finish()
		part.Name = "part"
		for i := range b {
			changed := slices.Clone(b)
			changed[i] ^= 1 << (i % 8)
			target.SetFile("part", changed)
			index, err := OpenPart(t.Context(), target, packing.Key, part)
			if err == nil {
				_, err = index.ReadFrames(t.Context(), target, 0, 1)
			}
			wantDamage(t, err, "part")
		}
	}
}

func TestStages_KeepOverlappingPartsApart(t *testing.T) {
	parts := []Part{{First: 0, Last: 9}, {First: 10, Last: 19}, {First: 19, Last: 30}, {First: 2, Last: 3}, {First: 8, Last: 40}}
	if diff := cmp.Diff([][]Part{parts[:2], parts[2:3], parts[3:]}, GroupDisjointParts(parts)); diff != "" {
		t.Error(diff)
	}
}

func TestStream_RoundTripsAndDetectsDamage(t *testing.T) {
	for _, packing := range packings {
		for _, size := range []int{0, 1, FrameBytes, 2*FrameBytes + 5} {
			want, target := samplePages(1, 17)[:size], targettest.New()
			var b bytes.Buffer
			w := NewStreamWriter(&b, packing)
			_, _ = must(w.Write(want[:size/3])), must(w.Write(want[size/3:]))
			s := must(w.Finish())
			s.Name = "s"
			read := func(stored []byte) ([]byte, error) {
				target.SetFile("s", append([]byte{}, stored...))
				r, err := OpenStream(t.Context(), target, packing.Key, s)
				if err != nil {
					return nil, err
				}
				defer r.Close()
				return io.ReadAll(r)
			}
			if got := must(read(b.Bytes())); !bytes.Equal(got, want) || !s.Packed && !bytes.Equal(b.Bytes(), want) {
				t.Fatalf("packing %v, %d bytes: the bytes read differ from the bytes written", packing, size)
			}
			_, err := read(append(slices.Clone(b.Bytes()), 0))
			wantDamage(t, err, "s")
			if b.Len() > 0 {
				_, err = read(b.Bytes()[:b.Len()-1])
				wantDamage(t, err, "s")
			}
		}
	}
}

func TestLog_YieldsEachRecordOnceOrReportsDamage(t *testing.T) {
	s := newSampleTarget(t, Packing{Key: goodKey})
	a, b, c := s.putLogFile(t, 2, 6), s.putLogFile(t, 4, 8), s.putLogFile(t, 10, 11)
	read := func(l Log) (string, error) {
		var txs []storage.TxID
		l.Encrypted = true
		for r, err := range l.Records(t.Context(), s, goodKey) {
			if err != nil {
				return "", err
			}
			if diff := cmp.Diff(sampleRecord(r.Tx), r); diff != "" {
				t.Error(diff)
			}
			txs = append(txs, r.Tx)
		}
		return fmt.Sprint(txs), nil
	}
	// The files a and b overlap.
	after := sampleRecord(2).LogPoint
	if got := must(read(Log{After: after, Files: []LogFile{a, b}, UpTo: 7})); got != "[3 4 5 6 7]" {
		t.Error(got)
	}
	if got := must(read(Log{After: after, Files: []LogFile{a, b}, UpTo: 7, NotAfter: sampleRecord(5).Time})); got != "[3 4 5]" {
		t.Error(got)
	}
	_, err := read(Log{After: after, Files: []LogFile{a, b, c}, UpTo: 11}) // transaction 9 is missing
	wantDamage(t, err, c.Name)
	_, err = read(Log{After: after, Files: []LogFile{a}, UpTo: 7}) // the log ends before UpTo
	wantDamage(t, err, a.Name)
	_, err = read(Log{After: storage.LogPoint{Tx: 2, Hash: 1}, Files: []LogFile{a}, UpTo: 4}) // broken hash chain
	wantDamage(t, err, a.Name)
	s.packing.Key = nil
	plain := s.putLogFile(t, 2, 6) // an unencrypted file in an encrypted log
	_, err = read(Log{After: after, Files: []LogFile{plain}, UpTo: 4})
	wantDamage(t, err, plain.Name)
}

// The test adds 50 log files and a user's file to the sample target. The catalog then has 51 log
// files, and three other files: the user's and two README.txt.
func TestList_FindsAllAndFetchesOnlyMetadataFiles(t *testing.T) {
	for _, packing := range []Packing{{}, {Key: goodKey}} {
		s := newSampleTarget(t, packing)
		for tx := range storage.TxID(50) {
			s.putLogFile(t, 10+tx, 10+tx)
		}
		noError(t, s.timeline.Put(t.Context(), s, packing.Key, time.Time{})) // a second Put writes nothing
		s.SetFile("notes.txt", []byte("a user's"))
		before := len(s.Calls())
		c := must(List(t.Context(), s, packing.Key))
		if calls := len(s.Calls()) - before; calls != 5 {
			t.Errorf("List made %d calls, want 5: a listing, three manifests and a timeline", calls)
		}
		if diff := cmp.Diff([]Manifest{s.full, s.incremental, s.logical}, []Manifest{c.Backups[0].Manifest, c.Backups[1].Manifest, c.Backups[2].Manifest}); diff != "" {
			t.Error(diff)
		}
		log := c.Log(s.timeline.Name())
		if len(c.Unreadable)+len(c.Unclaimed)+len(log.Faults) > 0 || len(log.Files) != 51 || len(c.Other) != 3 || !cmp.Equal(*log.Timeline, s.timeline) {
			t.Errorf("List = %+v, want exactly the stored backups and files, with nothing unreadable or unclaimed", c)
		}
		if data := must(ReadClusterFile(t.Context(), s, packing.Key, log.Cluster[0])); string(data) != secretText {
			t.Errorf("ReadClusterFile = %q, want secretText", data)
		}
		if own := must(ListOwn(t.Context(), s, nil, Owner{DatabaseID: "shop-id", Task: 8})); len(own.Backups)+len(own.Logs)+len(own.Unreadable)+len(own.Unclaimed) > 0 {
			t.Errorf("ListOwn of another task = %+v, want an empty catalog", own)
		}
		documents, indexes, err := Merge(c.Backups[:2])
		if err != nil || len(documents.Parts) != 2 || documents.Start.Tx != 6 || len(indexes) != 0 {
			t.Errorf("Merge = %+v, %v, %v, want 2 parts, start at transaction 6, and no indexes", documents, indexes, err)
		}
		if text := s.File(ReadmeName(s.full.Folder)); !bytes.Contains(text, []byte("rookery restore URL/NEWDB FOLDER")) {
			t.Errorf("README.txt lacks the restore command: %s", text)
		}
	}
}

func TestList_AcceptsMovedChain(t *testing.T) {
	s := newSampleTarget(t, Packing{Key: goodKey})
	for _, folder := range []string{"", "old/renamed/"} {
		moved := targettest.New()
		for _, name := range s.Names() {
			if rest, inChain := strings.CutPrefix(name, s.full.Folder+"/"); inChain {
				moved.SetFile(folder+rest, s.File(name))
			}
		}
		c := must(List(t.Context(), moved, goodKey))
		if len(c.Backups) != 2 || len(c.Unclaimed) > 0 {
			t.Fatalf("List = %+v, want exactly the stored backups and files, with nothing unreadable or unclaimed", c)
		}
		for _, o := range c.Backups[0].Objects() {
			noError(t, Check(t.Context(), moved, o))
		}
	}
}

// A part that was deleted must be reported as missing. Once it is stored again, it must not be,
// even if the listing omits it (targettest.Stale). An error from the target must fail List, and not
// count as damage.
func TestList_ConfirmsMissingFilesByName(t *testing.T) {
	s := newSampleTarget(t, Packing{})
	name := s.full.Documents.Parts[0].Name
	b := s.File(name)
	s.SetFile(name, nil)
	if faults := must(List(t.Context(), s, nil)).Backups[0].Faults; len(faults) != 1 || faults[0].Name != name || faults[0].Damage != Missing {
		t.Errorf("Faults = %v, want the part reported as missing only while it does not exist", faults)
	}
	noError(t, PutBytes(t.Context(), s, Describe(name, b), b, time.Time{}))
	s.SetFaults(targettest.InjectEvery(targettest.List, targettest.Stale))
	if faults := must(List(t.Context(), s, nil)).Backups[0].Faults; len(faults) > 0 {
		t.Errorf("Faults = %v, want the part reported as missing only while it does not exist", faults)
	}
	s.SetFaults(targettest.InjectEvery(targettest.Get, targettest.FailAfter))
	if _, err := List(t.Context(), s, nil); !errors.Is(err, targettest.ErrInjected) {
		t.Errorf("List with a lost connection = %v, want the injected error", err)
	}
}

func TestPutVerified_DetectsLostAndChangedFiles(t *testing.T) {
	for _, f := range []targettest.Fault{targettest.Lose, targettest.Shorten, targettest.Flip} {
		target, b := targettest.New(), []byte(secretText)
		target.SetFaults(targettest.InjectAt(0, f))
		wantDamage(t, PutBytes(t.Context(), target, Describe("f", b), b, time.Time{}), "f")
	}
}

func TestKey_EncryptsAllFilesAndRejectsWrongKey(t *testing.T) {
	s := newSampleTarget(t, Packing{NoCompression, goodKey})
	for _, name := range s.Names() {
		if b := s.File(name); bytes.Contains(b, []byte(secretText)) || bytes.Contains(b, []byte(shopOwner.DatabaseID)) {
			t.Errorf("%s has clear text", name)
		}
	}
	for key, want := range map[*Key]string{nil: "no key was given", otherKey: "wrong key"} {
		c := must(List(t.Context(), s, key))
		if len(c.Backups) > 0 || len(c.Unreadable) != 4 || !strings.Contains(c.Unreadable[0].Err.Error(), want) {
			t.Errorf("Unreadable = %+v, want all 4 metadata files, the first with an error that contains %q", c.Unreadable, want)
		}
	}
	var got [KeyBytes]byte
	wrapped := goodKey.Wrap(&[KeyBytes]byte{9})
	if otherKey.Unwrap(&got, wrapped) == nil || goodKey.Unwrap(&got, wrapped[1:]) == nil || goodKey.Unwrap(&got, wrapped) != nil || got[0] != 9 {
		t.Error("a database key must unwrap only with the key that wrapped it")
	}
	if _, err := ParseKey("c2hvcnQ="); err == nil || strings.Contains(err.Error(), "c2hvcnQ") {
		t.Errorf("ParseKey of a short key = %v, want an error that does not quote the key", err)
	}
	if text := fmt.Sprintf("%+v %#v", Packing{Key: goodKey}, goodKey); strings.Count(text, goodKey.ID()) != 2 {
		t.Errorf("a key prints as %s, want its ID for both verbs", text)
	}
}

// editAndRehash edits a manifest file and updates its hash, as an attacker who knows the format
// could.
func editAndRehash(name string, b []byte, old, replacement string) []byte {
	rest := bytes.Replace(b[envelopeHashEnd:], []byte(old), []byte(replacement), 1)
	return append([]byte(envelopeStart+envelopeSum(name, rest)), rest...)
}

// Each row of the table is a text in the manifest's JSON and its replacement. The hash is updated,
// so only validation can reject the result: a file name that leaves the backup's own files, an
// unsafe folder name for an index, or a field that is out of range or contradicts the rest. The
// test then tries a manifest under another name, changed bytes, truncations and a newer format.
func TestManifest_RejectsForeignNamesAndDamage(t *testing.T) {
	s := newSampleTarget(t, Packing{})
	name := s.full.Name()
	b, id := s.File(name), string(s.full.ID)
	part := strings.TrimPrefix(s.full.Documents.Parts[0].Name, s.full.Folder+"/")
	_ = must(DecodeManifest(name, editAndRehash(name, b, part, id+".pages/other"), nil))
	for _, edit := range [][2]string{
		{part, "../" + part},
		{part, "/" + part},
		{part, id + ".pages/../../x"},
		{part, id + ".pages/.."},
		{part, id + `.pages\\..\\x`},
		{part, "README.txt"},
		{part, ""},
		{"orders.1f", ".."},
		{"orders.1f", "a/b"},
		{"orders.1f", "c:"},
		{"orders.1f", ""},
		{`"Pages": 1`, `"Pages": 999999999`},
		{`"Task": 7`, `"Task": 8`},
		{`"Encrypted": false,` + "\n \"", `"Encrypted": true,"`},
		{`"Snapshot"`, `"Other"`},
	} {
		_, err := DecodeManifest(name, editAndRehash(name, b, edit[0], edit[1]), nil)
		wantDamage(t, err, name)
	}
	_, err := DecodeManifest(s.incremental.Name(), b, nil)
	wantDamage(t, err, s.incremental.Name())
	for i := 0; i < len(b); i += 1 + i/100 {
		changed := slices.Clone(b)
		changed[i] ^= 2
		_, err := DecodeManifest(name, changed, nil)
		wantDamage(t, err, name)
		_, err = DecodeManifest(name, b[:i], nil)
		wantDamage(t, err, name)
	}
	_, err = DecodeManifest(name, editAndRehash(name, b, `"Format":1,`, `"Format":2,"Content":7,`), nil)
	if newer, ok := errors.AsType[*NewerFormatError](err); !ok || newer.Found != 2 {
		t.Errorf("DecodeManifest of format 2 = %v, want *NewerFormatError", err)
	}
}

func TestID_NeverCollidesAndSortsAfterItsParent(t *testing.T) {
	seen := map[string]bool{}
	random := rand.NewChaCha8([32]byte{})
	parent := Manifest{Kind: Logical, Owner: shopOwner, Database: strings.Repeat("../%🛒", 99), Node: "A"}
	for i := range 100 {
		parent.StartChain(noon, random)
		child := parent
		child.ExtendChain(&parent, noon.Add(-time.Duration(i)*time.Hour), random)
		if seen[parent.Folder] || child.FileName() <= parent.FileName() || !isSafeElement(parent.Folder) ||
			!parent.ID.Time().Equal(noon) || path.Ext(child.FileName()) != ".ravendb-incremental-backup" {
			t.Fatalf("parent %s, child %s: want a unique, safe folder and an incremental backup that sorts after its parent", parent.ExportName(), child.ExportName())
		}
		seen[parent.Folder] = true
	}
}
