package spool

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

// A run is a sorted sequence of records in Sorter.store. Each record has a header with the lengths of
// its key and its value.
type run struct {
	offset, sizeBytes int64
	count             int
	recordBytesMax    int
	checksum          uint32 // of the headers and the records
}

const headerBytes = 8

// ErrDamaged reports that a temporary file has changed on the disk. Wrong records may precede it.
var ErrDamaged = errors.New("a temporary file is damaged")

func addChecksum(sum uint32, p []byte) uint32 {
	return crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), p)
}

// writeRun moves the records in memory to a new run.
func (s *Sorter) writeRun(ctx context.Context) error {
	if len(s.entries) == 0 {
		return nil
	}
	if s.store == nil {
		s.store = &Buffer{}
	}
	slices.SortFunc(s.entries, s.compare)
	r := run{offset: s.store.Len(), count: len(s.entries)}
	var header [headerBytes]byte
	for _, e := range s.entries {
		binary.BigEndian.PutUint32(header[:], e.keyEnd-e.start)
		binary.BigEndian.PutUint32(header[4:], e.end-e.keyEnd)
		if err := s.store.Append(ctx, header[:]); err != nil {
			return err
		}
		if err := s.store.Append(ctx, s.arena[e.start:e.end]); err != nil {
			return err
		}
		r.checksum = addChecksum(addChecksum(r.checksum, header[:]), s.arena[e.start:e.end])
		r.recordBytesMax = max(r.recordBytesMax, int(e.end-e.start))
	}
	r.sizeBytes = s.store.Len() - r.offset
	s.runs = append(s.runs, r)
	s.arena, s.entries = s.arena[:0], s.entries[:0]
	return nil
}

// merge yields up to count records from the runs.
func (s *Sorter) merge(ctx context.Context, count int, yield func(Record, error) bool) error {
	var bufferBytes int64
	for _, r := range s.runs {
		bufferBytes += mergeBufferBytes + int64(r.recordBytesMax)
	}
	if err := reserve(ctx, &s.memory, s.memory.Bytes()+bufferBytes); err != nil {
		return err
	}
	defer s.memory.Shrink(bufferBytes)

	readers := make([]*runReader, len(s.runs)) // sorted by their current records
	for i, r := range s.runs {
		source := bufio.NewReaderSize(io.NewSectionReader(s.store, r.offset, r.sizeBytes), mergeBufferBytes)
		readers[i] = &runReader{run: r, source: source, buf: make([]byte, max(r.recordBytesMax, headerBytes))}
		if err := readers[i].next(); err != nil {
			return err
		}
	}
	slices.SortFunc(readers, (*runReader).compare)
	for ; count > 0 && len(readers) > 0 && yield(readers[0].current, nil); count-- {
		first, others := readers[0], readers[1:]
		if first.count == 0 {
			readers = others
			continue
		}
		if err := cmp.Or(ctx.Err(), first.next()); err != nil {
			return err
		}
		i, _ := slices.BinarySearchFunc(others, first, (*runReader).compare)
		copy(readers, others[:i])
		readers[i] = first
	}
	return nil
}

type runReader struct {
	run          // count is the number of records after current
	source       *bufio.Reader
	buf          []byte
	current      Record
	readChecksum uint32
}

func (r *runReader) compare(other *runReader) int {
	return cmp.Or(bytes.Compare(r.current.Key, other.current.Key), cmp.Compare(r.offset, other.offset))
}

func (r *runReader) next() error {
	if _, err := io.ReadFull(r.source, r.buf[:headerBytes]); err != nil {
		return err
	}
	keyEnd := int64(binary.BigEndian.Uint32(r.buf))
	end := keyEnd + int64(binary.BigEndian.Uint32(r.buf[4:]))
	if end > int64(len(r.buf)) {
		return ErrDamaged
	}
	r.count--
	r.readChecksum = addChecksum(r.readChecksum, r.buf[:headerBytes])
	r.current = Record{Key: r.buf[:keyEnd], Value: r.buf[keyEnd:end]}
	if _, err := io.ReadFull(r.source, r.buf[:end]); err != nil {
		return err
	}
	if r.readChecksum = addChecksum(r.readChecksum, r.buf[:end]); r.count == 0 && r.readChecksum != r.checksum {
		return ErrDamaged
	}
	return nil
}
