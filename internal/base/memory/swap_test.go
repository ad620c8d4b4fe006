package memory

import (
	"testing"
	"testing/fstest"
)

func TestCanSwap(t *testing.T) {
	f := func(total, cgroupLimit string, want bool) {
		t.Helper()
		root := fstest.MapFS{
			"proc/meminfo":                  {Data: []byte("SwapTotal: " + total + " kB\n")},
			"proc/self/cgroup":              {Data: []byte("0::/\n")},
			"proc/self/mountinfo":           {Data: []byte("1 0 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n")},
			"sys/fs/cgroup/memory.max":      {Data: []byte("1048576\n")},
			"sys/fs/cgroup/memory.swap.max": {Data: []byte(cgroupLimit + "\n")},
		}
		if got := canSwap(root); got != want {
			t.Errorf("with %s kB of swap and the limit %s: got %t", total, cgroupLimit, got)
		}
	}
	f("0", "max", false)
	f("1024", "0", false)
	f("1024", "max", true)
}
