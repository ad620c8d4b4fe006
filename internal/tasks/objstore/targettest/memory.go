package targettest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing/iotest"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// ErrInjected is the error of an injected fault. Like a lost connection, it is retried.
var ErrInjected = errors.New("injected fault: the connection was lost")

// Verb names a method of objstore.Target.
type Verb string

// The methods that a Memory records and can inject faults into.
const (
	Put    Verb = "Put"
	Get    Verb = "Get"
	List   Verb = "List"
	Remove Verb = "Remove"
)

// Call records one call to a Memory.
type Call struct {
	Index int // counts from 0, across all verbs
	Verb  Verb
	Name  string // the file name, or the prefix for List
}

// Fault is a failure to inject into a call. A fault that does not apply to the call's verb has no
// effect.
type Fault int

// The faults that can be injected.
const (
	None       Fault = iota
	FailBefore       // ErrInjected, without any effect
	FailAfter        // ErrInjected after the effect; Get and List fail halfway
	Lose             // Put and Remove report success and do nothing; Get finds nothing
	Shorten          // Put stores, or Get returns, only the first half
	Flip             // Put stores, or Get returns, the file with one bit flipped
	Stale            // List omits the file that was put last
	Refuse           // *objstore.RefusedError
	Hang             // the call blocks until its context is done
)

// Memory is an in-memory target. Like a bucket with Object Lock, it refuses to remove a file before
// the keepUntil of its Put. It keeps working after Close, so that it can be opened again.
type Memory struct {
	location string

	mu      sync.Mutex
	files   map[string]file
	lastPut string
	calls   []Call
	faults  func(Call) Fault
	lockErr error
}

type file struct {
	bytes     []byte
	keepUntil time.Time
}

// New returns an empty target.
func New() *Memory { return NewNamed("memory") }

// NewNamed returns an empty target with the given Location.
func NewNamed(location string) *Memory { return &Memory{location: location, files: map[string]file{}} }

// Opener returns an opener that resolves m.Destination() to m, for each of the given targets. A
// destination with a Subfolder resolves to that folder of m; see Sub.
func Opener(targets ...*Memory) objstore.Opener {
	return func(_ context.Context, d objstore.Destination) (objstore.Target, error) {
		dir := d.Subfolder
		d.Subfolder = ""
		for _, m := range targets {
			if m.location == d.Location() {
				return Sub(m, dir), nil
			}
		}
		return nil, objstore.Invalidf("the test has no target %s", d)
	}
}

// Destination returns the destination that Opener resolves to m.
func (m *Memory) Destination() objstore.Destination { return objstore.LocalDestination(m.location) }

// SetFaults makes f choose the fault for each later call; nil disables faults. f runs in the
// caller's goroutine with no lock held, so it may block or use m.
func (m *Memory) SetFaults(f func(Call) Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.faults = f
}

// InjectAt injects f into the call with the given Call.Index.
func InjectAt(index int, f Fault) func(Call) Fault {
	return injectIf(f, func(c Call) bool { return c.Index == index })
}

// InjectFrom injects f into the call with the given Call.Index and into all later calls.
func InjectFrom(index int, f Fault) func(Call) Fault {
	return injectIf(f, func(c Call) bool { return c.Index >= index })
}

// InjectEvery injects f into all calls of a verb.
func InjectEvery(v Verb, f Fault) func(Call) Fault {
	return injectIf(f, func(c Call) bool { return c.Verb == v })
}

func injectIf(f Fault, applies func(Call) bool) func(Call) Fault {
	return func(c Call) Fault {
		if applies(c) {
			return f
		}
		return None
	}
}

// Calls returns all calls so far.
func (m *Memory) Calls() []Call {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.calls)
}

// Names returns the names of all files, sorted. Like File, KeepUntil, SetFile and Clone, it is not
// recorded as a Call and is not subject to faults.
func (m *Memory) Names() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(maps.Keys(m.files))
}

// File returns a copy of a file, or nil.
func (m *Memory) File(name string) []byte {
	f, _ := m.file(name)
	return bytes.Clone(f.bytes)
}

// KeepUntil returns the keepUntil with which a file was put. It is zero if the file has no lock or
// does not exist.
func (m *Memory) KeepUntil(name string) time.Time {
	f, _ := m.file(name)
	return f.keepUntil
}

// SetFile replaces a file directly, ignoring any lock. A nil b deletes the file.
func (m *Memory) SetFile(name string, b []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files[name] = (file{bytes: bytes.Clone(b)}); b == nil {
		delete(m.files, name)
	}
}

// Clone returns a target with the same files, but no recorded calls or faults.
func (m *Memory) Clone() *Memory {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &Memory{location: m.location, files: maps.Clone(m.files)}
}

func (m *Memory) file(name string) (file, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f, ok := m.files[name]
	return f, ok
}

// beginCall records a call and returns the fault to inject into it. If it returns an error, the
// call must fail without any effect. argsErr is the result of validating the call's arguments. A
// call with invalid arguments or a canceled context is not recorded.
func (m *Memory) beginCall(ctx context.Context, v Verb, name string, argsErr error) (Fault, error) {
	if err := errors.Join(argsErr, ctx.Err()); err != nil {
		return None, err
	}
	m.mu.Lock()
	call, faults := Call{Index: len(m.calls), Verb: v, Name: name}, m.faults
	m.calls = append(m.calls, call)
	m.mu.Unlock()
	if faults == nil {
		return None, nil
	}
	switch f := faults(call); f {
	case FailBefore:
		return f, ErrInjected
	case Refuse:
		return f, &objstore.RefusedError{
			Location: m.location, Action: unicode15.ToLower(string(v)), Name: name, Reason: "injected fault: access denied",
		}
	case Hang:
		<-ctx.Done()
		return f, ctx.Err()
	default:
		return f, ctx.Err()
	}
}

// damage returns a damaged version of b for Shorten or Flip, and b itself for any other fault. It
// does not modify b. Put and Get flip different bits, so that a faulty download cannot hide a faulty
// upload.
func (f Fault) damage(b []byte, bit int) []byte {
	if f == Shorten {
		return b[:len(b)/2]
	}
	if f == Flip && len(b) > 0 {
		b = bytes.Clone(b)
		b[len(b)/2] ^= 1 << bit
	}
	return b
}

func (f Fault) errAfterEffect() error {
	if f == FailAfter {
		return ErrInjected
	}
	return nil
}

// Put stores a file, after checking that c matches its SHA-256.
func (m *Memory) Put(ctx context.Context, name string, c objstore.Content, keepUntil time.Time) error {
	fault, err := m.beginCall(ctx, Put, name, objstore.CheckName(name))
	if err != nil || fault == Lose {
		return err
	}
	b := make([]byte, c.Size)
	if _, err := io.ReadFull(c.Reader(), b); err != nil {
		return err
	}
	if sha256.Sum256(b) != c.SHA256 {
		return objstore.Invalidf("the content of %q does not have the SHA-256 that it claims", name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if old, ok := m.files[name]; !ok {
		m.files[name], m.lastPut = file{bytes: fault.damage(b, 2), keepUntil: keepUntil}, name
	} else if !bytes.Equal(old.bytes, b) {
		return &objstore.ExistsError{Location: m.location, Name: name}
	}
	return fault.errAfterEffect()
}

// Get opens a byte range of a file.
func (m *Memory) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	fault, err := m.beginCall(ctx, Get, name, objstore.CheckRange(name, from, length))
	if err != nil {
		return nil, err
	}
	f, ok := m.file(name)
	if !ok || fault == Lose {
		return nil, &objstore.MissingError{Location: m.location, Name: name}
	}
	b := f.bytes[min(from, int64(len(f.bytes))):]
	if length >= 0 {
		b = b[:min(length, int64(len(b)))]
	}
	if fault == FailAfter {
		return io.NopCloser(io.MultiReader(bytes.NewReader(b[:len(b)/2]), iotest.ErrReader(ErrInjected))), nil
	}
	return io.NopCloser(bytes.NewReader(fault.damage(b, 3))), nil
}

// List yields the files in descending order of their names, to catch callers that assume a sorted
// listing.
func (m *Memory) List(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	return func(yield func(objstore.Object, error) bool) {
		fault, err := m.beginCall(ctx, List, prefix, objstore.CheckPrefix(prefix))
		var found []objstore.Object
		m.mu.Lock()
		for name, f := range m.files {
			if err == nil && strings.HasPrefix(name, prefix) && (fault != Stale || name != m.lastPut) {
				found = append(found, objstore.Object{Name: name, Size: int64(len(f.bytes))})
			}
		}
		m.mu.Unlock()
		slices.SortFunc(found, func(a, b objstore.Object) int { return strings.Compare(b.Name, a.Name) })
		if fault == FailAfter {
			found, err = found[:len(found)/2], ErrInjected
		}
		for _, o := range found {
			if !yield(o, nil) {
				return
			}
		}
		if err != nil {
			yield(objstore.Object{}, err)
		}
	}
}

// Remove deletes a file unless it is locked.
func (m *Memory) Remove(ctx context.Context, name string) error {
	fault, err := m.beginCall(ctx, Remove, name, objstore.CheckName(name))
	if err != nil || fault == Lose {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if until := m.files[name].keepUntil; time.Now().Before(until) {
		return &objstore.RefusedError{
			Location: m.location, Action: "delete", Name: name, Reason: "it is locked until " + until.UTC().Format(time.RFC3339),
		}
	}
	delete(m.files, name)
	return fault.errAfterEffect()
}

// Sweep does nothing, because an upload to memory leaves nothing behind.
func (*Memory) Sweep(ctx context.Context, _ time.Time) error { return ctx.Err() }

// Location returns the name given to NewNamed.
func (m *Memory) Location() string { return m.location }

func (*Memory) Close() error { return nil }

// SetLockingError sets the result of CheckLocking.
func (m *Memory) SetLockingError(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lockErr = err
}

// CheckLocking returns the error that SetLockingError has set.
func (m *Memory) CheckLocking(context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lockErr
}
