package timeseries_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// row is a segment in a memoryStore.
type row struct {
	key  timeseries.Key
	data []byte
}

// memoryStore is a Store that keeps its rows sorted by key. It returns copies of segments, and
// overwrites these copies with garbage at the next Put or Delete, to expose callers that retain
// them for too long.
type memoryStore struct {
	rows   []row
	copies [][]byte
	puts   int
	failAt int // 1-based number of the Store call that returns a storeError; 0 for none
	calls  int
}

type storeError struct{}

func (storeError) Error() string { return "the store failed" }

// countCall counts a call of a Store method, and returns a storeError if it is call number failAt.
func (m *memoryStore) countCall() error {
	if m.calls++; m.calls == m.failAt {
		return storeError{}
	}
	return nil
}

func (m *memoryStore) find(key timeseries.Key) (int, bool) {
	return slices.BinarySearchFunc(m.rows, key, func(r row, key timeseries.Key) int {
		return bytes.Compare(timeseries.AppendKey(nil, r.key), timeseries.AppendKey(nil, key))
	})
}

// copyRow completes a read: it counts the call, and returns the key of row i and a copy of its
// segment. The segment is nil if i is out of range.
func (m *memoryStore) copyRow(i int) (timeseries.Key, []byte, error) {
	if err := m.countCall(); err != nil {
		return timeseries.Key{}, nil, err
	}
	if i < 0 || i >= len(m.rows) {
		return timeseries.Key{}, nil, nil
	}
	m.copies = append(m.copies, bytes.Clone(m.rows[i].data))
	return m.rows[i].key, m.copies[len(m.copies)-1], nil
}

func (m *memoryStore) AtOrBefore(key timeseries.Key) (timeseries.Key, []byte, error) {
	i, found := m.find(key)
	if !found {
		i--
	}
	return m.copyRow(i)
}

func (m *memoryStore) Before(key timeseries.Key) (timeseries.Key, []byte, error) {
	i, _ := m.find(key)
	return m.copyRow(i - 1)
}

func (m *memoryStore) After(key timeseries.Key) (timeseries.Key, []byte, error) {
	i, found := m.find(key)
	if found {
		i++
	}
	return m.copyRow(i)
}

// invalidateCopies completes a write: it fills all copies that were returned so far with an
// arbitrary byte, and counts the call.
func (m *memoryStore) invalidateCopies() error {
	for _, b := range m.copies {
		for i := range b {
			b[i] = 0xdb
		}
	}
	m.copies = nil
	return m.countCall()
}

func (m *memoryStore) Put(key timeseries.Key, segment []byte) error {
	m.puts++
	i, found := m.find(key)
	if !found {
		m.rows = slices.Insert(m.rows, i, row{key: key})
	}
	m.rows[i].data = bytes.Clone(segment)
	return m.invalidateCopies()
}

func (m *memoryStore) Delete(key timeseries.Key) error {
	if i, found := m.find(key); found {
		m.rows = slices.Delete(m.rows, i, i+1)
	}
	return m.invalidateCopies()
}

// tb is the part of testing.TB and rapid.T that the checks need.
type tb interface {
	Helper()
	Fatalf(format string, args ...any)
	Errorf(format string, args ...any)
}

// wantValid checks that every segment is valid, and that the segments do not overlap.
func wantValid(t tb, m *memoryStore) {
	t.Helper()
	for i, r := range m.rows {
		s, err := timeseries.Open(r.data)
		if err == nil {
			err = s.Check()
		}
		if err != nil {
			t.Fatalf("segment %d: %v", i, err)
		}
		if s.Start() != r.key.At || len(r.data) > timeseries.SegmentBytesMax {
			t.Fatalf("segment %d under key %v starts at %v and has %d bytes, want the key's time and at most SegmentBytesMax", i, r.key, s.Start(), len(r.data))
		}
		if i+1 < len(m.rows) && s.End() > m.rows[i+1].key.At {
			t.Fatalf("segment %d ends at %v, after the next begins, %v", i, s.End(), m.rows[i+1].key.At)
		}
	}
}

// allEntries returns all stored entries, including dead ones.
func (m *memoryStore) allEntries(t tb) []timeseries.Entry {
	t.Helper()
	var list []timeseries.Entry
	for _, r := range m.rows {
		s, err := timeseries.Open(r.data)
		if err != nil {
			t.Fatalf("%v", err)
		}
		c := s.Cursor()
		for c.Next() {
			list = append(list, c.Entry().Clone())
		}
		if c.Err() != nil {
			t.Fatalf("%v", c.Err())
		}
	}
	return list
}

// collect returns copies of the entries that a sequence yields.
func collect(t tb, seq func(func(timeseries.Entry, error) bool)) []timeseries.Entry {
	t.Helper()
	var list []timeseries.Entry
	for e, err := range seq {
		if err != nil {
			t.Fatalf("%v", err)
		}
		list = append(list, e.Clone())
	}
	return list
}

// withoutRounds clears the rounds of entries, which readers do not see.
func withoutRounds(list []timeseries.Entry) []timeseries.Entry {
	for i := range list {
		list[i].Round = 0
	}
	return list
}

// wantEntries compares entries bit for bit.
func wantEntries(t tb, got, want []timeseries.Entry) {
	t.Helper()
	if slices.EqualFunc(got, want, timeseries.Entry.Equal) {
		return
	}
	t.Fatalf("entries (-want +got):\n%s", cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.EquateNaNs()))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func anyEntry(timeseries.Entry) bool { return true }
