package memory

import (
	"io"
	"io/fs"
	"math"
	"path"
	"strconv"
	"strings"
)

// A Source identifies where a memory limit comes from.
type Source uint8

// The sources of a limit.
const (
	Unknown  Source = iota // nothing could be read; the limit is 0
	Physical               // the machine's physical memory
	CgroupV1
	CgroupV2
	Setting // the server's configuration, through Machine.WithLimit
)

// String returns a human-readable name for the source.
func (s Source) String() string {
	return [...]string{"unknown", "machine", "cgroup v1", "cgroup v2", "setting"}[s]
}

// A Limit is the amount of memory that the process may use. Bytes is 0 if that is unknown.
type Limit struct {
	Bytes  int64
	Source Source
}

// A Machine describes the memory limits that apply to this process. It is an immutable value.
type Machine struct {
	root   fs.FS
	groups []cgroup // cgroups that set a limit, from the process's own up to the root
	limit  Limit

	installedBytes int64
}

// cgroup is one memory control group.
type cgroup struct {
	dir        string
	limitBytes int64
	v2         bool
}

// Detect finds the memory limits of this process. root is the root of the file system:
// os.DirFS("/"), or a fake in tests. Detect never fails: a file that cannot be read or parsed
// counts as no limit, so that an unusual system does not keep the server from starting.
func Detect(root fs.FS) Machine {
	m := Machine{root: root, installedBytes: physicalMemoryBytes(root)}
	m.limit = Limit{Bytes: m.installedBytes, Source: Physical}
	if m.limit.Bytes == 0 {
		m.limit.Source = Unknown
	}
	m.groups = readCgroups(root)
	for _, g := range m.groups {
		if m.limit.Bytes == 0 || g.limitBytes < m.limit.Bytes {
			m.limit = Limit{Bytes: g.limitBytes, Source: CgroupV1}
			if g.v2 {
				m.limit.Source = CgroupV2
			}
		}
	}
	return m
}

// WithLimit returns a copy of m with the given configured limit. The limit is ignored unless it is
// positive and lower than the detected one.
func (m Machine) WithLimit(bytes int64) Machine {
	if bytes > 0 && (m.limit.Bytes == 0 || bytes < m.limit.Bytes) {
		m.limit = Limit{Bytes: bytes, Source: Setting}
	}
	return m
}

// Limit returns the lowest of the limits set by cgroups, by the machine and by WithLimit.
func (m Machine) Limit() Limit { return m.limit }

// InstalledBytes returns the physical memory of the machine, or 0 if that is unknown.
func (m Machine) InstalledBytes() int64 { return m.installedBytes }

// AvailableBytes returns how much more memory the process can use now without causing swapping or
// an out-of-memory kill. That is the minimum of what the machine and each cgroup have left,
// counting the cached file pages that the kernel can readily reclaim as free. A limit set by
// WithLimit has no effect on it. ok is false if nothing could be read.
func (m Machine) AvailableBytes() (available int64, ok bool) {
	available = math.MaxInt64
	if m.root == nil {
		return 0, false
	}
	if kib, found := lookupNumber(readFile(m.root, "proc/meminfo"), "MemAvailable:"); found {
		available, ok = kib<<10, true
	}
	for _, g := range m.groups {
		if used, found := g.usedBytes(m.root); found {
			available, ok = min(available, max(g.limitBytes-used, 0)), true
		}
	}
	if !ok {
		return 0, false
	}
	return available, true
}

// physicalMemoryBytes returns the physical memory of the machine, or 0 if that is unknown.
func physicalMemoryBytes(root fs.FS) int64 {
	if kib, ok := lookupNumber(readFile(root, "proc/meminfo"), "MemTotal:"); ok {
		return kib << 10
	}
	return systemMemoryBytes()
}

// usedBytes returns the cgroup's memory usage, excluding inactive file pages, which the kernel
// reclaims first.
func (c cgroup) usedBytes(root fs.FS) (int64, bool) {
	usage, inactive := "memory.usage_in_bytes", "total_inactive_file"
	if c.v2 {
		usage, inactive = "memory.current", "inactive_file"
	}
	used, ok := readNumber(root, path.Join(c.dir, usage))
	if !ok {
		return 0, false
	}
	cached, _ := lookupNumber(readFile(root, path.Join(c.dir, "memory.stat")), inactive)
	return used - cached, true
}

// readCgroups returns the cgroups that limit this process, innermost first.
//
// Each line of /proc/self/cgroup has the form "hierarchy ID:controllers:path" (see cgroups(7)). The
// line for cgroup v2 has the ID 0 and no controllers. Of the lines for v1, only the one with the
// memory controller matters.
func readCgroups(root fs.FS) []cgroup {
	var groups []cgroup
	for line := range strings.Lines(readFile(root, "proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) != 3 {
			continue
		}
		v2 := fields[0] == "0" && fields[1] == ""
		if !v2 && !hasWord(fields[1], "memory") {
			continue
		}
		mount, ok := findMount(root, v2)
		if !ok {
			continue
		}
		for _, dir := range mount.dirs(fields[2]) {
			if bytes, limited := readLimit(root, dir, v2); limited {
				groups = append(groups, cgroup{dir: dir, limitBytes: bytes, v2: v2})
			}
		}
	}
	return groups
}

// unlimitedBytes is the threshold from which a limit counts as no limit. Cgroup v1 reports no limit
// as the largest whole number of pages below 2^63.
const unlimitedBytes = math.MaxInt64 - 1<<20

// readLimit returns the memory limit of the cgroup in dir, and false if it has none or the limit
// cannot be read. In cgroup v2 it is the lower of memory.max, above which the kernel kills the
// process, and memory.high, above which the kernel throttles it almost to a halt.
func readLimit(root fs.FS, dir string, v2 bool) (int64, bool) {
	names := []string{"memory.limit_in_bytes"}
	if v2 {
		names = []string{"memory.max", "memory.high"} // each contains "max" if there is no limit
	}
	limit := int64(unlimitedBytes)
	for _, name := range names {
		if bytes, ok := readNumber(root, path.Join(dir, name)); ok && bytes > 0 {
			limit = min(limit, bytes)
		}
	}
	return limit, limit < unlimitedBytes
}

// A mount describes a mounted cgroup hierarchy. subtree is the path of the cgroup that is mounted,
// which mountinfo calls the root. point is the mount point, without the leading slash, as fs.FS
// requires.
type mount struct{ subtree, point string }

// findMount finds the mount of cgroup v2, or of the v1 memory controller, in mountinfo. The fields
// of a line (see proc(5)) are: ID, parent, device, root, mount point, options, optional fields up
// to a dash, type, source, and file system options.
func findMount(root fs.FS, v2 bool) (mount, bool) {
	for line := range strings.Lines(readFile(root, "proc/self/mountinfo")) {
		before, after, _ := strings.Cut(strings.TrimSpace(line), " - ")
		left, right := strings.Fields(before), strings.Fields(after)
		if len(left) < 5 || len(right) < 3 {
			continue
		}
		if v2 && right[0] == "cgroup2" || !v2 && right[0] == "cgroup" && hasWord(right[2], "memory") {
			return mount{subtree: left[3], point: strings.TrimPrefix(left[4], "/")}, true
		}
	}
	return mount{}, false
}

// dirs returns the directories of the cgroup at groupPath and of its ancestors up to the mount
// point, innermost first.
//
// groupPath starts at the top of the hierarchy, whereas a container may mount only a subtree, such
// as /docker/abc. dirs therefore removes m.subtree from the start of groupPath. If groupPath is
// outside that subtree, dirs returns only the mount point.
func (m mount) dirs(groupPath string) []string {
	relative, ok := strings.CutPrefix(path.Clean(groupPath), strings.TrimSuffix(m.subtree, "/"))
	if !ok || relative != "" && relative[0] != '/' {
		relative = ""
	}
	dirs := []string{path.Join(m.point, relative)}
	for relative = strings.Trim(relative, "/"); relative != ""; {
		if relative = path.Dir(relative); relative == "." {
			relative = ""
		}
		dirs = append(dirs, path.Join(m.point, relative))
	}
	return dirs
}

// hasWord reports whether a comma-separated list contains word.
func hasWord(list, word string) bool {
	for w := range strings.SplitSeq(list, ",") {
		if w == word {
			return true
		}
	}
	return false
}

// lookupNumber returns the number that follows key at the start of a line of text.
func lookupNumber(text, key string) (int64, bool) {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) >= 2 && fields[0] == key {
			n, err := strconv.ParseInt(fields[1], 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}

// readNumber reads a file that holds one number.
func readNumber(root fs.FS, name string) (int64, bool) {
	n, err := strconv.ParseInt(strings.TrimSpace(readFile(root, name)), 10, 64)
	return n, err == nil
}

// readFile returns the contents of a kernel file, or "" if it cannot be read.
func readFile(root fs.FS, name string) string {
	file, err := root.Open(name)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }() // read-only, so the error does not matter
	text, err := io.ReadAll(io.LimitReader(file, fileBytesMax))
	if err != nil {
		return ""
	}
	return string(text)
}
