package main

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"unsafe"

	"github.com/rookerydb/rookery/bench/workload"
)

// limitEngine is the subject "limit": an upper bound on the speed of any engine on this machine. A
// commit is one durable append to a file whose blocks are already written, plus an insert into a
// map. The engine cannot recover, and wraps around at the end of its file.
type limitEngine struct {
	journal *os.File
	// position in the file of the next write
	offset int64
	buffer []byte // aligned to directIOBlockBytes

	mu   sync.RWMutex // guards rows
	rows map[string][]byte
}

const (
	// alignment that direct I/O requires of buffers, file offsets and write sizes
	directIOBlockBytes = 4096
	journalFileBytes   = 512 << 20
	// maximum size of one write to the journal
	writeBufferBytes = 4 << 20
)

func openLimit(dir string) (workload.Engine, error) {
	name := filepath.Join(dir, "journal")
	if err := writeZeros(name); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|syscall.O_DIRECT|syscall.O_DSYNC, 0)
	if err != nil {
		return nil, err
	}
	return &limitEngine{journal: f, buffer: alignedBuffer(writeBufferBytes), rows: map[string][]byte{}}, nil
}

func (e *limitEngine) Commit(rows []workload.Row) error {
	record := e.buffer[:0]
	for _, row := range rows {
		record = append(append(record, row.Key...), row.Value...)
	}
	size := (len(record) + directIOBlockBytes - 1) / directIOBlockBytes * directIOBlockBytes
	if size > writeBufferBytes {
		return fmt.Errorf("commit of %d bytes exceeds the buffer size of %d", size, writeBufferBytes)
	}
	if e.offset+int64(size) > journalFileBytes {
		e.offset = 0
	}
	if _, err := e.journal.WriteAt(e.buffer[:size], e.offset); err != nil {
		return err
	}
	e.offset += int64(size)

	e.mu.Lock()
	defer e.mu.Unlock()
	for _, row := range rows {
		e.rows[string(row.Key)] = append([]byte(nil), row.Value...)
	}
	return nil
}

func (e *limitEngine) Get(key []byte, found func(value []byte)) error {
	e.mu.RLock()
	defer e.mu.RUnlock()
	found(e.rows[string(key)])
	return nil
}

// Scan visits the rows in map order, since the engine keeps no key order.
func (e *limitEngine) Scan(each func(key, value []byte)) error {
	e.mu.RLock()
	defer e.mu.RUnlock()
	var buffer [32]byte
	for key, value := range e.rows {
		each(buffer[:copy(buffer[:], key)], value)
	}
	return nil
}

// Settle does nothing, because the engine has no data file to which it could flush its journal.
func (e *limitEngine) Settle() error { return nil }

func (e *limitEngine) Close() error { return e.journal.Close() }

// writeZeros creates the named file and fills it with journalFileBytes zeros, so that later writes
// do not change the file's block map.
func writeZeros(name string) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	defer f.Close()
	zeros := make([]byte, 1<<20)
	for range journalFileBytes / len(zeros) {
		if _, err := f.Write(zeros); err != nil {
			return err
		}
	}
	return f.Sync()
}

// alignedBuffer returns a buffer of size bytes whose address is a multiple of directIOBlockBytes,
// as direct I/O requires.
func alignedBuffer(size int) []byte {
	b := make([]byte, size+directIOBlockBytes)
	skip := directIOBlockBytes - int(uintptr(unsafe.Pointer(&b[0]))%directIOBlockBytes)
	return b[skip : skip+size]
}
