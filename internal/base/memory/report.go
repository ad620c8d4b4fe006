package memory

import (
	"io/fs"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
)

// A Report breaks down the memory of this process, in bytes. Unknown values are 0.
type Report struct {
	// From the Go runtime, which counts the memory that it has mapped, whether or not it has been
	// touched.

	HeapInUseBytes    int64 // spans that hold objects, including uncollected garbage
	HeapIdleBytes     int64 // free spans that the runtime retains
	HeapReturnedBytes int64 // free spans returned to the operating system; not resident
	StackBytes        int64 // stacks of goroutines and threads
	CollectorBytes    int64 // runtime metadata: mark bits, spans, caches and profiles

	OffHeapBytes int64 // memory outside the Go heap, as passed to NewReport

	// UntouchedBytes is the amount by which the sum of the fields above, other than
	// HeapReturnedBytes, exceeds AnonymousBytes. The two differ because the runtime counts memory
	// as soon as it maps or reuses it, whereas the operating system counts a page as resident only
	// once the program has touched it. UntouchedBytes is 0 if the operating system does not report
	// resident memory.
	UntouchedBytes int64

	// From the operating system, on Linux only.

	ResidentBytes       int64 // resident set size of the whole process
	AnonymousBytes      int64 // resident and not backed by a file: heap, stacks, off-heap memory
	DataResidentBytes   int64 // resident pages of data files
	DataMappedBytes     int64 // address space that data files occupy
	BinaryResidentBytes int64 // resident pages of the program and its libraries
	OtherResidentBytes  int64 // resident pages of other files
	// Files lists up to filesMax mapped data files, sorted by path.
	Files []File

	AddressSpace AddressSpace
}

// File describes a mapped data file.
type File struct {
	Path                       string
	MappedBytes, ResidentBytes int64
}

// ExplainedBytes returns the sum of all known resident parts, which should be close to
// ResidentBytes. Any shortfall is off-heap memory that was not reported to NewReport.
func (r Report) ExplainedBytes() int64 {
	return r.knownAnonymousBytes() - r.UntouchedBytes + r.DataResidentBytes + r.BinaryResidentBytes + r.OtherResidentBytes
}

// knownAnonymousBytes returns the sum of the parts that are not backed by a file, according to the
// Go runtime and the caller of NewReport.
func (r Report) knownAnonymousBytes() int64 {
	return r.HeapInUseBytes + r.HeapIdleBytes + r.StackBytes + r.CollectorBytes + r.OffHeapBytes
}

// runtimeParts maps runtime metrics to the fields of a Report.
var runtimeParts = []struct {
	name string
	part func(r *Report) *int64
}{
	{"/memory/classes/heap/objects:bytes", func(r *Report) *int64 { return &r.HeapInUseBytes }},
	{"/memory/classes/heap/unused:bytes", func(r *Report) *int64 { return &r.HeapInUseBytes }},
	{"/memory/classes/heap/free:bytes", func(r *Report) *int64 { return &r.HeapIdleBytes }},
	{"/memory/classes/heap/released:bytes", func(r *Report) *int64 { return &r.HeapReturnedBytes }},
	{"/memory/classes/heap/stacks:bytes", func(r *Report) *int64 { return &r.StackBytes }},
	{"/memory/classes/os-stacks:bytes", func(r *Report) *int64 { return &r.StackBytes }},
	{"/memory/classes/metadata/mcache/free:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
	{"/memory/classes/metadata/mcache/inuse:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
	{"/memory/classes/metadata/mspan/free:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
	{"/memory/classes/metadata/mspan/inuse:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
	{"/memory/classes/metadata/other:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
	{"/memory/classes/other:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
	{"/memory/classes/profiling/buckets:bytes", func(r *Report) *int64 { return &r.CollectorBytes }},
}

// NewReport returns a breakdown of the process's current memory. root is the root of the file
// system. Files under dataDir, an absolute path, count as data files. offHeap is the off-heap
// memory that the caller knows of. NewReport reads the list of mappings, which takes a few
// milliseconds.
func NewReport(root fs.FS, dataDir string, offHeap int64) Report {
	r := NewRuntimeReport(offHeap)
	r.AddressSpace = ReadAddressSpace(root)
	r.readMappings(readFile(root, "proc/self/smaps"), strings.TrimSuffix(dataDir, "/")+"/")
	if r.ResidentBytes > 0 {
		r.UntouchedBytes = max(0, r.knownAnonymousBytes()-r.AnonymousBytes)
	}
	return r
}

// NewRuntimeReport is like NewReport, but omits the values that come from the operating system. It
// takes only microseconds.
func NewRuntimeReport(offHeap int64) Report {
	r := Report{OffHeapBytes: offHeap}
	samples := make([]metrics.Sample, len(runtimeParts))
	for i, p := range runtimeParts {
		samples[i].Name = p.name
	}
	metrics.Read(samples)
	for i, p := range runtimeParts {
		if samples[i].Value.Kind() == metrics.KindUint64 {
			*p.part(&r) += int64(samples[i].Value.Uint64())
		}
	}
	return r
}

// mapping is one entry of smaps (see proc(5)). Its sizes are in bytes.
type mapping struct {
	start                     uint64 // the first address
	path                      string // empty or in brackets if not backed by a file
	size, resident, anonymous int64
	executable                bool
}

// readMappings adds the mappings in the smaps text to r. dataDir must end with a slash.
func (r *Report) readMappings(text, dataDir string) {
	programs := map[string]bool{} // files with at least one executable mapping
	var files []mapping
	for _, m := range mappings(text) {
		r.ResidentBytes += m.resident
		r.AnonymousBytes += m.anonymous
		if m.path == "" || m.path[0] != '/' {
			continue
		}
		m.resident -= min(m.resident, m.anonymous) // private copy-on-write pages count as anonymous
		programs[m.path] = programs[m.path] || m.executable
		files = append(files, m)
	}
	for _, m := range files {
		switch {
		case strings.HasPrefix(m.path, dataDir):
			r.DataMappedBytes += m.size
			r.DataResidentBytes += m.resident
			r.addFile(m)
		case programs[m.path]:
			r.BinaryResidentBytes += m.resident
		default:
			r.OtherResidentBytes += m.resident
		}
	}
	slices.SortFunc(r.Files, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
}

// addFile adds the sizes of m to its file's element of r.Files; a file can have several mappings.
// It ignores a new file if the list is full.
func (r *Report) addFile(m mapping) {
	i := slices.IndexFunc(r.Files, func(f File) bool { return f.Path == m.path })
	if i < 0 {
		if len(r.Files) == filesMax {
			return
		}
		i, r.Files = len(r.Files), append(r.Files, File{Path: m.path})
	}
	r.Files[i].MappedBytes += m.size
	r.Files[i].ResidentBytes += m.resident
}

// mappings returns the entries of smaps. Each is a line with the address range, permissions and
// path, followed by lines of the form "Name: number kB".
//
// The kernel produces the text in pieces, in the order of addresses. A mapping that grows between
// two pieces, as the heap does, is listed again. The later entry replaces the entries that it
// covers.
func mappings(text string) []mapping {
	var list []mapping
	m := new(mapping) // the entry that is being read
	for line := range strings.Lines(text) {
		name, rest, _ := strings.Cut(strings.TrimRight(line, "\n"), " ")
		switch {
		case name == "Size:":
			m.size = parseKiB(rest)
		case name == "Rss:":
			m.resident = parseKiB(rest)
		case name == "Anonymous:":
			m.anonymous = parseKiB(rest)
		case !strings.HasSuffix(name, ":") && name != "":
			next := parseMapping(rest)
			start, _, _ := strings.Cut(name, "-")
			next.start, _ = strconv.ParseUint(start, 16, 64)
			for len(list) > 0 && list[len(list)-1].start >= next.start {
				list = list[:len(list)-1]
			}
			list = append(list, next)
			m = &list[len(list)-1]
		}
	}
	return list
}

// parseMapping parses the fields after the address range: permissions, offset, device, inode, and a
// path that may contain spaces.
func parseMapping(rest string) mapping {
	permissions, rest, _ := strings.Cut(rest, " ")
	m := mapping{executable: strings.Contains(permissions, "x")}
	for range 3 {
		_, rest, _ = strings.Cut(rest, " ")
	}
	m.path = strings.TrimSpace(rest)
	return m
}

// parseKiB parses a size such as "12 kB" and returns it in bytes, or 0 if it is malformed.
func parseKiB(text string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(text), "kB")), 10, 64)
	if err != nil {
		return 0
	}
	return n << 10
}
