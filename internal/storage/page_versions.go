package storage

import (
	"bytes"
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// versionsName is the file that carries the version blocks (see versionBlock) across a restart. It has the
// hash of the rest (8 bytes), the versionsStamp, and each block after its first page number (8 bytes).
// Numbers are little-endian. The file is not synced, and is ignored unless it matches the header.
const versionsName = "versions"

const savedBlockBytes = 8 + 2*versionBlockPages

// versionsStamp identifies the state of the data file after the last sync.
func (e *Env) versionsStamp() []byte {
	synced := e.synced.Load()
	stamp := binary.LittleEndian.AppendUint64(bytes.Clone(e.id[:]), uint64(synced.tx))
	return binary.LittleEndian.AppendUint64(stamp, synced.hash)
}

// saveVersions writes the file versionsName, if the data file has changed and is completely synced. The
// caller holds flushMu. A failure only leaves lost writes undetected.
func (e *Env) saveVersions() {
	isSynced := e.flushed.Load().tx == e.synced.Load().tx && !e.data.partialFlush && e.Failed() == nil
	if !e.opts.SavesVersions || !isSynced || e.data.written == e.data.writtenAtSave {
		return
	}
	text := append(make([]byte, 8), e.versionsStamp()...)
	for no := PageNo(0); int64(no) < e.data.pages; no += versionBlockPages {
		if block := e.data.view.states.versionSlot(no).Load(); block != nil {
			text = binary.LittleEndian.AppendUint64(text, uint64(no))
			for i := range block {
				text = binary.LittleEndian.AppendUint32(text, block[i].Load())
			}
		}
	}
	binary.LittleEndian.PutUint64(text, xxh3.Hash(text[8:]))
	file, err := e.opts.FS.Open(e.opts.path(versionsName), vfs.Write|vfs.Create)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()
	if _, err := file.WriteAt(text, 0); err == nil && file.Truncate(int64(len(text))) == nil {
		e.data.writtenAtSave = e.data.written
	}
}

// saveVersionsIfCheap calls saveVersions, unless the file is large compared with what was flushed since the
// last call.
func (e *Env) saveVersionsIfCheap() {
	if !e.opts.SavesVersions || !e.flushMu.TryLock() {
		return
	}
	defer e.flushMu.Unlock()
	if 2*e.data.pages <= versionsFreeBytes+(e.data.written-e.data.writtenAtSave)/versionsShare {
		e.saveVersions()
	}
}

// loadVersions reads the file versionsName before recovery.
func (e *Env) loadVersions() {
	if !e.opts.SavesVersions || e.opts.IgnoreInvalidJournal {
		return
	}
	text, err := vfs.ReadFile(e.opts.FS, e.opts.path(versionsName))
	if err != nil || len(text) < 8 || binary.LittleEndian.Uint64(text) != xxh3.Hash(text[8:]) {
		return
	}
	blocks, isCurrent := bytes.CutPrefix(text[8:], e.versionsStamp())
	for ; isCurrent && len(blocks) >= savedBlockBytes; blocks = blocks[savedBlockBytes:] {
		no := PageNo(binary.LittleEndian.Uint64(blocks))
		if no >= PageNo(e.data.pages) {
			return
		}
		block := new(versionBlock)
		for i := range block {
			block[i].Store(binary.LittleEndian.Uint32(blocks[8+4*i:]))
		}
		e.data.view.states.versionSlot(no).Store(block)
	}
}
