package monitor

import (
	"math"
	"testing"
	"testing/fstest"
	"time"
)

// Times in /proc are in ticks of 10 ms. In self, the command name "a ) b" contains a parenthesis,
// and the user and system times are 250 and 50 ticks. In the first case, the first eight columns of
// the cpu line add up to 1,000 ticks, of which 800 (idle) and 50 (iowait) count as idle; the last
// two columns are ignored.
func TestReadCPUTimes(t *testing.T) {
	check := func(stat, self string, want CPUTimes, wantOK bool) {
		t.Helper()
		root := fstest.MapFS{"proc/stat": {Data: []byte(stat)}, "proc/self/stat": {Data: []byte(self)}}
		if got, ok := readCPUTimes(root); ok != wantOK || ok && got != want {
			t.Errorf("readCPUTimes(stat %q, self %q) = %v, %v, want %v, %v", stat, self, got, ok, want, wantOK)
		}
	}
	const self = "7 (a ) b) S 1 7 7 0 -1 4194304 100 0 0 0 250 50 0 0 20 0 9 0 100"
	check("cpu  100 0 50 800 50 0 0 0 9 9\ncpu0 1", self, CPUTimes{Process: 3 * time.Second, Machine: 10 * time.Second, Idle: 8500 * time.Millisecond}, true)
	check("cpu  100 0 x 800 50 0 0 0", self, CPUTimes{}, false)
	check("", self, CPUTimes{}, false)
	check("cpu  100 0 50 800 50 0 0 0", "7 (a", CPUTimes{}, false)
	if _, ok := readCPUTimes(fstest.MapFS{}); ok {
		t.Error("readCPUTimes succeeded on an empty file system, want failure")
	}
}

func TestReadCPUQuota_FindsLowestLimit(t *testing.T) {
	f := func(groups string, files map[string]string, want float64) {
		t.Helper()
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(groups + "\n")}}
		for name, text := range files {
			root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		if got := readCPUQuota(root); got != want {
			t.Errorf("%q with %v: got %v, want %v", groups, files, got, want)
		}
	}
	f("", nil, math.Inf(1))
	f("0::/", map[string]string{"cpu.max": "max 100000"}, math.Inf(1))
	f("0::/a/b", map[string]string{"a/cpu.max": "50000 100000", "a/b/cpu.max": "200000 100000"}, 0.5)
	f("1:cpu:/\n0::/", map[string]string{"cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000"}, math.Inf(1))
	f("2:cpu,cpuacct:/docker/1", map[string]string{"cpu/cpu.cfs_quota_us": "150000", "cpu/cpu.cfs_period_us": "100000"}, 1.5)
}
