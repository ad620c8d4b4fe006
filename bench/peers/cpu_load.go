package main

import (
	"bufio"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// clockTick is the time unit of /proc/stat on every Linux that Go supports.
const clockTick = 10 * time.Millisecond

// busyTime returns the CPU time used since boot, summed over all cores. It returns 0 if the system
// does not report it.
func busyTime() time.Duration {
	f, err := os.Open("/proc/stat")
	if err != nil {
		return 0
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	if !lines.Scan() {
		return 0
	}
	var busy time.Duration
	// The columns are: cpu user nice system idle iowait irq softirq steal. Sum the times other than
	// idle and iowait. Skip any later columns too: they are the times of virtual machines, which
	// user and nice already include.
	for i, field := range strings.Fields(lines.Text()) {
		if i == 0 || i == 4 || i == 5 || i > 8 {
			continue
		}
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0
		}
		busy += time.Duration(n) * clockTick
	}
	return busy
}

// backgroundCPUFraction returns the fraction of the machine's CPU, from 0 to 1, that other
// processes used during elapsed. busy is the CPU time of all processes, and ownCPU is the CPU time
// of the benchmark.
func backgroundCPUFraction(busy, ownCPU, elapsed time.Duration) float64 {
	capacity := elapsed * time.Duration(runtime.NumCPU())
	return min(1, max(0, float64(busy-ownCPU)/float64(capacity)))
}
