package salvage_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

var databaseKey = [salvage.KeyBytes]byte{1, 2, 3}

// encryptedShape alternates between the two ciphers by seed.
func encryptedShape(seed uint64) salvagetest.Shape {
	s := smallShape(seed)
	s.Key, s.Algorithm = &databaseKey, []crypt.Algorithm{crypt.AESGCM, crypt.ChaCha20Poly1305}[seed%2]
	return s
}

func withKey(key [salvage.KeyBytes]byte) func(*salvage.Options) {
	return func(o *salvage.Options) { o.Encryption = salvage.WithKey(key) }
}

// Randomly destroyed pages have the same effect in an encrypted environment as in a plain one.
func TestRun_DecryptsPages(t *testing.T) {
	outdated := 0
	for seed := range uint64(numRounds(t, 10, 6)) {
		db := salvagetest.Build(t, encryptedShape(seed))
		corrupted := db.CorruptPages(seed, []float64{0.01, 0.1, 0.8}[seed%3])
		got := runSalvage(t, db.Disk, withKey(databaseKey))
		outdated += got.report.Journals.Outdated
		got.wantNothingInvented(t, db)
		got.wantIntactRecovered(t, db, corrupted)
		got.wantDeletedAbsent(t, db, corrupted)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	if outdated == 0 {
		t.Error("no destroyed page was replaced by an older version of it")
	}
}

// Encrypted journals are applied, and torn pages are recovered from the files images.one and
// images.two, in which an encrypted environment keeps copies of pages to repair torn writes. Such a
// file starts with the magic bytes "rookimg1". Without headers, the journal records supply the
// environment ID on which the keys depend.
func TestRun_DecryptsJournalsAndImages(t *testing.T) {
	imageFiles, applied := 0, 0
	for seed := range uint64(numRounds(t, 10, 4)) {
		db := salvagetest.BuildTorn(t, encryptedShape(seed))
		for _, name := range []string{"/images.one", "/images.two"} {
			if b, err := vfs.ReadFile(db.Disk, salvagetest.Dir+name); err == nil && bytes.HasPrefix(b, []byte("rookimg1")) {
				imageFiles++
			}
		}
		got := runSalvage(t, db.Disk, withKey(databaseKey))
		got.wantAllRecovered(t, db)
		applied += got.report.Journals.Applied
		if got.report.HasDamage() {
			t.Errorf("the report has damage, want none: %+v, journals %+v", got.report.DamagedPages, got.report.Journals)
		}
		must(t, db.Disk.RemoveAll(outDir))
		must(t, db.Disk.Remove(headerOne))
		db.Disk.Corrupt(headerTwo, garble)
		runSalvage(t, db.Disk, withKey(databaseKey)).wantAllRecovered(t, db)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	if imageFiles == 0 || applied == 0 {
		t.Errorf("found %d files with page images, and %d journal records were applied, want both above 0, or the test tears nothing", imageFiles, applied)
	}
}

// A wrong key, a missing key, and a key for unencrypted files each cause a *KeyError, and nothing
// is written.
func TestRun_RejectsWrongOrMissingKey(t *testing.T) {
	wantKeyError := func(db *salvagetest.Database, overrides ...func(*salvage.Options)) {
		t.Helper()
		opts := defaultOptions(db.Disk)
		for _, override := range overrides {
			override(&opts)
		}
		wantError[*salvage.KeyError](t, opts)
		if names, err := db.Disk.List(outDir); err != nil || len(names) > 0 {
			t.Errorf("output files = %v, %v; want none", names, err)
		}
	}
	encrypted := salvagetest.Build(t, encryptedShape(1))
	wantKeyError(encrypted)
	wantKeyError(encrypted, withKey([salvage.KeyBytes]byte{9}))
	wantKeyError(salvagetest.Build(t, smallShape(1)), withKey(databaseKey))
	must(t, encrypted.Disk.Remove(headerOne)) // this also loses the environment ID
	must(t, encrypted.Disk.Remove(headerTwo))
	removeJournals(t, encrypted.Disk)
	wantKeyError(encrypted, withKey(databaseKey))
}
