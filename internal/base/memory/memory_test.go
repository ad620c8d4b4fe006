package memory_test

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// fakeRoot returns a file system with the given file names and contents.
func fakeRoot(files map[string]string) fstest.MapFS {
	root := fstest.MapFS{}
	for name, text := range files {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

const (
	// meminfo is a sample of /proc/meminfo. mountV2 and mountV1 are samples of /proc/self/mountinfo
	// with cgroup v2 and v1, and unlimitedV1 is how cgroup v1 reports that there is no limit.
	meminfo = "MemTotal:       16000000 kB\nMemFree:          400000 kB\nMemAvailable:    8000000 kB\n"
	mountV2 = "29 23 0:26 / /sys/fs/cgroup rw,nosuid - cgroup2 cgroup2 rw,nsdelegate\n"
	mountV1 = "33 31 0:30 / /sys/fs/cgroup/cpu rw,relatime - cgroup cgroup rw,cpu\n" +
		"36 31 0:33 / /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory\n"
	unlimitedV1 = "9223372036854771712\n"
	gib         = 1 << 30
)

func TestDetect_FindsLowestLimit(t *testing.T) {
	check := func(name string, files map[string]string, bytes int64, source memory.Source) {
		t.Helper()
		if got := memory.Detect(fakeRoot(files)).Limit(); got.Bytes != bytes || got.Source != source {
			t.Errorf("%s: got limit %d from %v, want %d from %v", name, got.Bytes, got.Source, bytes, source)
		}
	}
	const machine = 16000000 << 10
	check("no cgroups", map[string]string{"proc/meminfo": meminfo}, machine, memory.Physical)
	check("version 2", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "0::/app\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/app/memory.max": "536870912\n",
	}, 512<<20, memory.CgroupV2)
	check("version 2, parent cgroup has a lower limit", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "0::/slice/app\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/slice/app/memory.max": "max\n", "sys/fs/cgroup/slice/memory.max": "1073741824\n",
	}, gib, memory.CgroupV2)
	check("version 2, root cgroup of a container", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "0::/\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/memory.max": "268435456\n",
	}, 256<<20, memory.CgroupV2)
	for _, limits := range [][2]string{{"max", "1073741824"}, {"2147483648", "1073741824"}, {"1073741824", "2147483648"}} {
		check("version 2 with memory.high", map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/\n", "proc/self/mountinfo": mountV2,
			"sys/fs/cgroup/memory.max": limits[0], "sys/fs/cgroup/memory.high": limits[1],
		}, gib, memory.CgroupV2)
	}
	check("version 2 without a limit", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "0::/app\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/app/memory.max": "max\n",
	}, machine, memory.Physical)
	check("version 1", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "5:cpu:/\n4:memory:/a/b\n0::/\n", "proc/self/mountinfo": mountV1,
		"sys/fs/cgroup/memory/memory.limit_in_bytes":     unlimitedV1,
		"sys/fs/cgroup/memory/a/memory.limit_in_bytes":   "2147483648\n",
		"sys/fs/cgroup/memory/a/b/memory.limit_in_bytes": unlimitedV1,
	}, 2*gib, memory.CgroupV1)
	check("version 1, host path in a container", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "4:memory:/docker/abc\n",
		"proc/self/mountinfo":                        "36 31 0:33 /docker/abc /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n",
		"sys/fs/cgroup/memory/memory.limit_in_bytes": "1073741824\n",
	}, gib, memory.CgroupV1)
	check("version 1, path outside the mount", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "4:memory:/docker/abcdef\n",
		"proc/self/mountinfo":                        "36 31 0:33 /docker/abc /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n",
		"sys/fs/cgroup/memory/memory.limit_in_bytes": "1073741824\n",
	}, gib, memory.CgroupV1)
	check("a limit above the machine's memory", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "0::/app\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/app/memory.max": "1099511627776\n",
	}, machine, memory.Physical)
	check("cgroup without meminfo", map[string]string{
		"proc/self/cgroup": "0::/app\n", "proc/self/mountinfo": mountV2, "sys/fs/cgroup/app/memory.max": "536870912\n",
	}, 512<<20, memory.CgroupV2)
	check("malformed files", map[string]string{
		"proc/meminfo": "MemTotal: lots\n", "proc/self/cgroup": "a\n::\n0::\n4:memory\n", "proc/self/mountinfo": "x - y\n\n - \n" + mountV2,
		"sys/fs/cgroup/memory.max": "some\n",
	}, limitWithoutFiles(), sourceWithoutFiles())
}

// limitWithoutFiles returns the limit that is detected without any files. It is not 0 on darwin,
// which uses sysctl.
func limitWithoutFiles() int64 { return memory.Detect(fakeRoot(nil)).Limit().Bytes }

// sourceWithoutFiles returns the source of the limit that limitWithoutFiles returns.
func sourceWithoutFiles() memory.Source {
	if limitWithoutFiles() == 0 {
		return memory.Unknown
	}
	return memory.Physical
}

func TestDetect_FindsThisMachine(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	m := memory.Detect(os.DirFS("/"))
	available, ok := m.AvailableBytes()
	if limit := m.Limit(); limit.Bytes < 16<<20 || limit.Source == memory.Unknown || !ok || available <= 0 || available > limit.Bytes {
		t.Errorf("Limit() = %+v, AvailableBytes() = %d, %v; want a known limit of at least 16 MiB, with a part of it available", limit, available, ok)
	}
}

func TestWithLimit_OnlyLowersLimit(t *testing.T) {
	m := memory.Detect(fakeRoot(map[string]string{"proc/meminfo": meminfo}))
	wantSource := func(bytes int64, want memory.Source) {
		t.Helper()
		if got := m.WithLimit(bytes).Limit(); got.Source != want || want == memory.Setting && got.Bytes != bytes {
			t.Errorf("WithLimit(%d).Limit() = %+v, want the setting only if it is positive and below the detected limit", bytes, got)
		}
	}
	wantSource(0, memory.Physical)
	wantSource(gib, memory.Setting)
	wantSource(100*gib, memory.Physical)
}

// The available memory of a cgroup is its limit, minus its usage, plus its inactive file pages. In
// the first case, that is 1000000 - 900000 + 500000.
func TestAvailableBytes_CountsCachedFilesAsFree(t *testing.T) {
	check := func(name string, files map[string]string, want int64, wantOK bool) {
		t.Helper()
		if got, ok := memory.Detect(fakeRoot(files)).AvailableBytes(); got != want || ok != wantOK {
			t.Errorf("%s: AvailableBytes() = %d, %v; want %d, %v", name, got, ok, want, wantOK)
		}
	}
	v2 := map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "0::/app\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/app/memory.max": "1000000\n", "sys/fs/cgroup/app/memory.current": "900000\n",
		"sys/fs/cgroup/app/memory.stat": "anon 1\nfile 600000\ninactive_file 500000\n",
	}
	check("version 2", v2, 600000, true)
	v2["sys/fs/cgroup/app/memory.current"] = "1700000\n"
	check("beyond the limit", v2, 0, true)
	check("version 1", map[string]string{
		"proc/meminfo": meminfo, "proc/self/cgroup": "4:memory:/\n", "proc/self/mountinfo": mountV1,
		"sys/fs/cgroup/memory/memory.limit_in_bytes": "1000000\n", "sys/fs/cgroup/memory/memory.usage_in_bytes": "900000\n",
		"sys/fs/cgroup/memory/memory.stat": "inactive_file 1\ntotal_inactive_file 300000\n",
	}, 400000, true)
	check("meminfo only", map[string]string{"proc/meminfo": meminfo}, 8000000<<10, true)
	check("no files", nil, 0, false)
	if _, ok := (memory.Machine{}).AvailableBytes(); ok {
		t.Error("AvailableBytes() of the zero Machine reported ok, want false")
	}
}

// The runtime's limit math.MaxInt64 means that none is set, and passing -1 only reads the limit.
// The last call must not change it to 17 GiB, which is 85% of 20 GiB.
func TestSetGCLimit_SetsLimitOnlyIfNoneIsSet(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	defer debug.SetMemoryLimit(before)
	debug.SetMemoryLimit(math.MaxInt64)
	if got := memory.SetGCLimit(memory.Limit{}); got != 0 {
		t.Errorf("SetGCLimit(unknown limit) = %d, want 0", got)
	}
	if got, want := memory.SetGCLimit(memory.Limit{Bytes: 40 << 30}), int64(40<<30)/100*85; got != want || debug.SetMemoryLimit(-1) != want {
		t.Errorf("SetGCLimit = %d, and the runtime's limit is %d; want %d for both", got, debug.SetMemoryLimit(-1), want)
	}
	if got := memory.SetGCLimit(memory.Limit{Bytes: 20 << 30}); got != 0 || debug.SetMemoryLimit(-1) != int64(40<<30)/100*85 {
		t.Errorf("second SetGCLimit = %d, want 0 and the existing limit unchanged", got)
	}
}

// The values of each Profile are, in order: FlushAboveBytes, MaxUnflushedBytes, PoolBytesMax,
// TxPageBytesMax, RenewSnapshotBytes, BatchBytesMax and LowBytes.
func TestNewProfile_GrowsWithMemoryLimit(t *testing.T) {
	const mib = 1 << 20
	check := func(bytes int64, wordBits int, want memory.Profile) {
		t.Helper()
		if got := memory.NewProfileWithWordSize(bytes, wordBits); got != want {
			t.Errorf("%d MiB, %d bits:\n got %+v\nwant %+v", bytes/mib, wordBits, got, want)
		}
	}
	check(128*mib, 64, memory.Profile{4 * mib, 32 * mib, 2 * mib, 16 * mib, 16 * mib, 2 * mib, 128 * mib / 10})
	check(512*mib, 64, memory.Profile{16 * mib, 64 * mib, 8 * mib, 32 * mib, 16 * mib, 8 * mib, 512 * mib / 10})
	check(2*gib, 64, memory.Profile{64 * mib, 256 * mib, 32 * mib, 128 * mib, 32 * mib, 16 * mib, 2 * gib / 10})
	check(8*gib, 64, memory.Profile{128 * mib, gib, 64 * mib, 256 * mib, 64 * mib, 16 * mib, 8 * gib / 10})
	large := memory.Profile{256 * mib, gib, 64 * mib, 256 * mib, 128 * mib, 16 * mib, 2 * gib}
	check(32*gib, 64, large)
	check(0, 64, large) // an unknown limit counts as a large machine
	large.RenewSnapshotBytes = 256 * mib
	check(512*gib, 64, large)
	check(32*gib, 32, memory.Profile{(gib - 1) / 32, (gib - 1) / 8, (gib - 1) / 64, (gib - 1) / 16, 16 * mib, (gib - 1) / 64, 2 * gib})
	previous := memory.NewProfile(1)
	for bytes := int64(1 * mib); bytes < 1<<40; bytes += bytes / 3 {
		p := memory.NewProfile(bytes)
		if p.FlushAboveBytes < previous.FlushAboveBytes || p.MaxUnflushedBytes < previous.MaxUnflushedBytes || p.RenewSnapshotBytes < previous.RenewSnapshotBytes ||
			p.BatchBytesMax < previous.BatchBytesMax || p.FlushAboveBytes > p.MaxUnflushedBytes || p.LowBytes > bytes {
			t.Errorf("NewProfile(%d) = %+v, want consistent sizes no smaller than the previous profile %+v", bytes, p, previous)
		}
		previous = p
	}
}

func TestAddressSpace_ReadsUsageAndLimit(t *testing.T) {
	limits := func(v string) map[string]string {
		return map[string]string{"proc/self/limits": "Limit                     Soft Limit           Hard Limit           Units\n" +
			"Max address space         " + v + "            unlimited            bytes\n"}
	}
	wantLimit := func(files map[string]string, wordBits int, want int64) {
		t.Helper()
		if got := memory.AddressLimit(fakeRoot(files), wordBits); got != want {
			t.Errorf("AddressLimit(%v, %d bits) = %d, want %d", files, wordBits, got, want)
		}
	}
	wantLimit(nil, 64, 128<<40)
	wantLimit(nil, 32, 3*gib)
	wantLimit(limits("unlimited"), 32, 3*gib)
	wantLimit(limits("1073741824"), 64, gib)
	wantLimit(map[string]string{"proc/self/limits": "Max address space\n"}, 64, 128<<40)
	if a := memory.ReadAddressSpace(fakeRoot(map[string]string{"proc/self/statm": "1000 5 4 1 0 9 0\n"})); a.UsedBytes != 1000*int64(os.Getpagesize()) {
		t.Errorf("ReadAddressSpace = %+v, want 1000 pages used", a)
	}
	for _, text := range []string{"", "many"} {
		if a := memory.ReadAddressSpace(fakeRoot(map[string]string{"proc/self/statm": text})); a != (memory.AddressSpace{}) {
			t.Errorf("ReadAddressSpace with statm %q = %+v, want the zero value", text, a)
		}
	}
}

// The expected string has one character for each reading: "!" if a warning starts, "w" if it is
// still active, and "." otherwise.
func TestAddressMonitor_WarnsOnceForEachCrossing(t *testing.T) {
	var m memory.AddressMonitor
	var got strings.Builder
	for _, percent := range []int64{10, 74, 76, 80, 70, 76, 66, 64, 70, 90, 90, 0} {
		mark := "."
		if m.Step(memory.AddressSpace{UsedBytes: percent * gib / 100, LimitBytes: gib}) {
			mark = "!"
		} else if m.IsWarningActive() {
			mark = "w"
		}
		got.WriteString(mark)
	}
	if want := "..!wwww..!w."; got.String() != want {
		t.Errorf("got %s, want %s", got.String(), want)
	}
	if m.Step(memory.AddressSpace{}) {
		t.Error("Step(unknown address space) = true, want false")
	}
}
