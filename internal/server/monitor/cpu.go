package monitor

import (
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// CPUTimes holds CPU times, summed over all CPUs since an arbitrary start. Only differences are
// meaningful.
type CPUTimes struct {
	Process       time.Duration // time used by this process
	Machine, Idle time.Duration // total time of the machine, and the idle part of that time
}

// CPUTimes returns the current CPU times. ok is false on systems that do not provide them.
func (s *Service) CPUTimes() (t CPUTimes, ok bool) {
	return readCPUTimes(os.DirFS("/"))
}

// UsageSince returns the fractions of total CPU capacity that this process and the whole machine
// have used since the earlier reading prev. Both are nil if the machine's total time has not
// advanced, as on a system that does not provide CPU times.
func (t CPUTimes) UsageSince(prev CPUTimes) (process, machine *float64) {
	total := t.Machine - prev.Machine
	if total <= 0 {
		return nil, nil
	}
	processShare := min(1, float64(t.Process-prev.Process)/float64(total))
	machineShare := min(1, max(0, 1-float64(t.Idle-prev.Idle)/float64(total)))
	return &processShare, &machineShare
}

// readCPUTimes parses /proc/stat and /proc/self/stat in the Linux format; see proc(5). Their times
// are in ticks of 10 ms on every Linux platform that Go supports.
func readCPUTimes(root fs.FS) (t CPUTimes, ok bool) {
	const tick = 10 * time.Millisecond
	machine, err1 := fs.ReadFile(root, "proc/stat")
	process, err2 := fs.ReadFile(root, "proc/self/stat")
	if err1 != nil || err2 != nil {
		return t, false
	}
	firstLine, _, _ := strings.Cut(string(machine), "\n")
	fields := strings.Fields(firstLine)
	const userField, idleField, ioWaitField, stealField = 1, 4, 5, 8
	// Skip to the last ')', because the command name may contain any character, even ')'. The
	// indexes below count from the field after it; they select utime and stime, fields 14 and 15 in
	// proc(5).
	processFields := strings.Fields(string(process[strings.LastIndexByte(string(process), ')')+1:]))
	const userTimeField, systemTimeField = 11, 12
	if len(fields) <= stealField || fields[0] != "cpu" || len(processFields) <= systemTimeField {
		return t, false
	}
	parseTicks := func(text string) time.Duration {
		n, err := strconv.ParseInt(text, 10, 64)
		ok = ok && err == nil
		return time.Duration(n) * tick
	}
	ok = true
	for i := userField; i <= stealField; i++ {
		t.Machine += parseTicks(fields[i])
	}
	t.Idle = parseTicks(fields[idleField]) + parseTicks(fields[ioWaitField])
	t.Process = parseTicks(processFields[userTimeField]) + parseTicks(processFields[systemTimeField])
	return t, ok
}

// readCPUQuota returns the lowest CPU limit, in processors, of the process's cgroup and its
// ancestors. It returns +Inf if there is none.
func readCPUQuota(root fs.FS) float64 {
	read := func(elements ...string) string {
		text, _ := fs.ReadFile(root, path.Join(elements...)) // a missing file sets no limit
		return strings.TrimSpace(string(text))
	}
	lowest := math.Inf(1)
	for line := range strings.SplitSeq(read("proc/self/cgroup"), "\n") {
		_, rest, _ := strings.Cut(line, ":")
		controllers, group, _ := strings.Cut(rest, ":")
		for dir := path.Join("/", group); ; dir = path.Dir(dir) {
			var quotaText, periodText string
			if controllers == "" { // cgroup v2
				quotaText, periodText, _ = strings.Cut(read("sys/fs/cgroup", dir, "cpu.max"), " ")
			} else if slices.Contains(strings.Split(controllers, ","), "cpu") {
				quotaText = read("sys/fs/cgroup/cpu", dir, "cpu.cfs_quota_us")
				periodText = read("sys/fs/cgroup/cpu", dir, "cpu.cfs_period_us")
			}
			quota, _ := strconv.Atoi(quotaText) // "max" and -1 mean no limit
			if period, _ := strconv.Atoi(periodText); quota > 0 && period > 0 {
				lowest = min(lowest, float64(quota)/float64(period))
			}
			if dir == "/" {
				break
			}
		}
	}
	return lowest
}
