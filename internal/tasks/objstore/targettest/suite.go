package targettest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Run tests the contract of objstore.Target. open must return a new, empty target each time.
func Run(t *testing.T, open func(t *testing.T) objstore.Target) {
	t.Helper()
	for _, c := range []struct {
		name string
		test func(suite)
	}{
		{"ranges", suite.testRanges},
		{"never overwrites", suite.testNeverOverwrites},
		{"one concurrent put wins", suite.testConcurrentPuts},
		{"special characters in names", suite.testSpecialNames},
		{"lists by prefix", suite.testList},
		{"removes", suite.testRemove},
		{"a failed put leaves nothing", suite.testFailedPuts},
		{"refuses bad arguments", suite.testInvalidArguments},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := open(t)
			c.test(suite{t, target})
			if err := errors.Join(target.Sweep(t.Context(), time.Now().Add(-time.Hour)), target.Close()); err != nil {
				t.Error(err)
			}
		})
	}
}

// Random returns n bytes that depend only on the seed.
func Random(seed byte, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b) // never fails
	return b
}

type suite struct {
	*testing.T
	target objstore.Target
}

func (s suite) tryPut(name string, b []byte) error {
	return s.target.Put(s.Context(), name, objstore.Bytes(b), time.Time{})
}

func (s suite) put(name string, b []byte) {
	s.Helper()
	if err := s.tryPut(name, b); err != nil {
		s.Fatalf("put %q: %v", name, err)
	}
}

func (s suite) wantContent(name string, from, length int64, want []byte) {
	s.Helper()
	r, err := s.target.Get(s.Context(), name, from, length)
	if err != nil {
		s.Fatalf("get %q at %d+%d: %v", name, from, length, err)
	}
	got, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil || !bytes.Equal(got, want) {
		s.Errorf("Get(%q, %d, %d) = %d bytes, error %v; want the %d bytes that were stored there", name, from, length, len(got), err, len(want))
	}
}

func (s suite) wantMissing(name string) {
	s.Helper()
	for _, length := range []int64{-1, 0, 5} {
		_, err := s.target.Get(s.Context(), name, 0, length)
		if _, ok := errors.AsType[*objstore.MissingError](err); !ok {
			s.Errorf("Get of %d bytes of %q = %v, want *MissingError", length, name, err)
		}
	}
}

// wantList checks that listing prefix yields exactly the names in want. It also checks that the
// size of each file equals the length of its name, so the test must have stored each file with its
// name as its content.
func (s suite) wantList(prefix string, want ...string) {
	s.Helper()
	var got []string
	for o, err := range s.target.List(s.Context(), prefix) {
		if err != nil || o.Size != int64(len(o.Name)) {
			s.Fatalf("List(%q) yielded %+v, %v; want no error, and a size equal to the length of the name", prefix, o, err)
		}
		got = append(got, o.Name)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		s.Errorf("list %q: %q, want %q", prefix, got, want)
	}
}

func (s suite) testRanges() {
	const size = 1<<20 + 77
	b := Random(1, size)
	s.put("a/file", b)
	s.wantContent("a/file", 0, -1, b)
	s.wantContent("a/file", 0, 1, b[:1])
	s.wantContent("a/file", 1000, 70000, b[1000:71000])
	s.wantContent("a/file", size-5, -1, b[size-5:])
	s.wantContent("a/file", size-5, 100, b[size-5:])
	s.wantContent("a/file", 7, 0, nil)
	s.wantContent("a/file", size, -1, nil)
	s.wantContent("a/file", size+9, 4, nil)
	s.put("empty", nil)
	s.wantContent("empty", 0, -1, nil)
	s.wantContent("empty", 0, 4, nil)
	s.wantMissing("a/other")
	s.wantMissing("b/file")
	s.wantMissing("a")
}

func (s suite) testNeverOverwrites() {
	s.put("file", []byte("first"))
	s.put("file", []byte("first"))
	for _, other := range []string{"other", "firs", "first and more", ""} {
		err := s.tryPut("file", []byte(other))
		if _, ok := errors.AsType[*objstore.ExistsError](err); !ok {
			s.Errorf("Put(%q) over different content = %v, want *ExistsError", other, err)
		}
	}
	s.wantContent("file", 0, -1, []byte("first"))
}

func (s suite) testConcurrentPuts() {
	errs := make([]error, 4)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() { errs[i] = s.tryPut("new/folder/file", Random(byte(i), 50000)) })
	}
	wg.Wait()
	winner := slices.Index(errs, nil)
	for i, err := range errs {
		if _, lost := errors.AsType[*objstore.ExistsError](err); i != winner && !lost || winner < 0 {
			s.Fatalf("want one success and *ExistsError for the others: %v", errs)
		}
	}
	s.wantContent("new/folder/file", 0, -1, Random(byte(winner), 50000))
}

func (s suite) testSpecialNames() {
	names := []string{"with blank/a b", "100%/%2F%zz", "a+b=c&d;e", "é/日本/🐦", "#[x]'(y)'", "$~!@,", ".hidden"}
	for _, name := range names {
		s.put(name, []byte(name))
		s.wantContent(name, 0, -1, []byte(name))
		s.wantList(name, name)
	}
	s.wantList("", names...)
	for _, name := range names {
		if err := s.target.Remove(s.Context(), name); err != nil {
			s.Error(err)
		}
	}
	s.wantList("")
}

// testList checks that a prefix need not end at a "/". Its last loop checks that the caller can
// stop a listing early, which panics if the iterator continues.
func (s suite) testList() {
	s.wantList("")
	all := []string{"a/1", "a/b/2", "a/b/c/3", "ab/4", "a.5", "z"}
	for _, name := range all {
		s.put(name, []byte(name))
	}
	s.wantList("", all...)
	s.wantList("a", all[:5]...)
	s.wantList("a/", all[:3]...)
	s.wantList("a/b/c", all[2])
	s.wantList("nothing/here/")
	for range s.target.List(s.Context(), "") { //nolint:errcheck // This only checks that the loop can end early.
		break
	}
}

// testRemove also checks that it is not an error to remove a file twice, a missing file, or the
// name of a folder, and that the last of these deletes nothing.
func (s suite) testRemove() {
	s.put("a/b/1", []byte("a/b/1"))
	s.put("a/2", []byte("a/2"))
	for _, name := range []string{"a/b/1", "a/b/1", "never/there", "a"} {
		if err := s.target.Remove(s.Context(), name); err != nil {
			s.Errorf("remove %q: %v", name, err)
		}
	}
	s.wantMissing("a/b/1")
	s.wantList("", "a/2")
	s.put("a/b/1", []byte("again"))
	s.wantContent("a/b/1", 0, -1, []byte("again"))
}

func (s suite) testFailedPuts() {
	short := objstore.Bytes(Random(2, 100000))
	short.Size++
	if err := s.target.Put(s.Context(), "short", short, time.Time{}); err == nil {
		s.Error("Put of content that is shorter than its Size succeeded, want an error")
	}
	ctx, cancel := context.WithCancel(s.Context())
	cancel()
	if err := s.target.Put(ctx, "canceled", objstore.Bytes([]byte("x")), time.Time{}); !errors.Is(err, context.Canceled) {
		s.Errorf("Put with a canceled context = %v, want context.Canceled", err)
	}
	s.wantList("")
}

func (s suite) testInvalidArguments() {
	wantInvalid := func(operation string, err error) {
		if fault.Of(err) != fault.Invalid {
			s.Errorf("%s: got %v, want an error of kind Invalid", operation, err)
		}
	}
	for _, name := range []string{"", "/a", "a/", "a//b", "../a", "a/../b", "a/.", `a\b`, "a\x00", "\xff", "a.in-progress"} {
		wantInvalid(fmt.Sprintf("put %q", name), s.tryPut(name, nil))
		wantInvalid(fmt.Sprintf("remove %q", name), s.target.Remove(s.Context(), name))
		_, err := s.target.Get(s.Context(), name, 0, -1)
		wantInvalid(fmt.Sprintf("get %q", name), err)
	}
	_, err := s.target.Get(s.Context(), "a", -1, 1)
	wantInvalid("get before the start", err)
	err = nil
	for _, err = range s.target.List(s.Context(), "../") {
		break
	}
	wantInvalid("list above the target", err)
}
