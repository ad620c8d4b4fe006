package salvage_test

import (
	"bytes"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// salvageBytes salvages an environment that consists of a data file, one header and one journal
// with the given contents, and expects no error.
func salvageBytes(t *testing.T, data, header, journalFile []byte) salvageResult {
	t.Helper()
	disk := memfs.New(memfs.WithoutCrashTracking())
	must(t, disk.MkdirAll(journalDir))
	for name, b := range map[string][]byte{
		salvagetest.DataFile: data, headerOne: header, journalDir + "/0000000000000000001.journal": journalFile,
	} {
		must(t, vfs.WriteFileDurable(disk, name, b))
	}
	return runSalvage(t, disk)
}

// FuzzRun checks that no file content makes Run panic or fail, and that the output is a valid dump.
func FuzzRun(f *testing.F) {
	db := salvagetest.Build(f, salvagetest.Shape{Seed: 1, Ops: 12, IDs: 8, Crash: true})
	data, header := readFile(f, db.Disk, salvagetest.DataFile), readFile(f, db.Disk, headerOne)
	names, err := db.Disk.List(journalDir)
	must(f, err)
	log := readFile(f, db.Disk, journalDir+"/"+names[0])
	f.Add(data[:min(len(data), 8*page.SizeBytes)], header, log[:min(len(log), 4*4096)])
	f.Add(data[:3*page.SizeBytes+100], []byte{}, []byte{})
	f.Add([]byte{}, header, log[:8192])
	f.Fuzz(func(t *testing.T, data, header, log []byte) { salvageBytes(t, data, header, log) })
}

// FuzzPages feeds Run pages with arbitrary content and valid checksums. It recomputes the checksums
// (page.Seal) after the fuzzer has changed the pages, so that the fuzzer reaches the code beyond
// the checksum test.
func FuzzPages(f *testing.F) {
	disk := salvagetest.BuildRaw(f, salvagetest.Row(f, "a/1", 1, `{"a":1}`), salvagetest.Row(f, "a/2", 2, `{"t":"`+string(bytes.Repeat([]byte("x"), 20_000))+`"}`))
	f.Add(readFile(f, disk, salvagetest.DataFile)[:12*page.SizeBytes])
	f.Fuzz(func(t *testing.T, data []byte) {
		data = bytes.Clone(data)
		for at := 0; at+page.SizeBytes <= len(data); at += page.SizeBytes {
			run := data[at:]
			if int(page.Number(run))*page.SizeBytes == at && page.OverflowBytes(run) <= page.OverflowBytesMax && page.RunLen(run)*page.SizeBytes <= len(run) {
				page.Seal(run[:page.RunLen(run)*page.SizeBytes])
			}
		}
		salvageBytes(t, data, nil, nil)
	})
}

// FuzzRecord feeds Run journal records with arbitrary payloads and valid hashes. The journal has
// one to four records with the same payload.
func FuzzRecord(f *testing.F) {
	dataPage := make([]byte, page.SizeBytes)
	page.Init(dataPage, 5, page.SectionData)
	f.Add(journal.AppendFree(journal.AppendPage(nil, 5, xxh3.Hash(dataPage), nil, dataPage), 9, 3), uint16(1))
	f.Fuzz(func(t *testing.T, payload []byte, extraRecords uint16) {
		var log []byte
		for tx := range uint64(1 + extraRecords%4) {
			log, _, _ = journal.AppendRecord(log, journal.Header{Journal: 1, Tx: tx + 2, NextPage: 64}, payload, 1<<20, nil)
		}
		salvageBytes(t, nil, nil, log)
	})
}
