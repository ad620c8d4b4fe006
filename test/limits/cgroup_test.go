package limits

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

// A cgroup is the directory of a control group with a memory limit.
type cgroup string

// newCgroup creates a group below the one of the flag -cgroup, or below the test's own group.
func newCgroup(t *testing.T, limitBytes int64) cgroup {
	t.Helper()
	parent := *cgroupFlag
	own, _ := os.ReadFile("/proc/self/cgroup")
	if m := regexp.MustCompile(`:memory:(.*)`).FindSubmatch(own); parent == "" && m != nil {
		parent = filepath.Join("/sys/fs/cgroup/memory", string(m[1]))
	}
	if parent == "" {
		t.Fatal("set CGROUP to a cgroup whose children have the memory controller")
	}
	dir, err := os.MkdirTemp(parent, "rookery-limits-") //nolint:usetesting // the parent matters
	if err != nil {
		t.Fatalf("cannot create a cgroup: %v", err)
	}
	t.Cleanup(func() { _ = os.Remove(dir) })
	set := func(name string, value int64) error {
		return os.WriteFile(filepath.Join(dir, name), fmt.Append(nil, value), 0)
	}
	if err := set("memory.max", limitBytes); err != nil && set("memory.limit_in_bytes", limitBytes) != nil {
		t.Fatalf("limit the memory of %s: %v", dir, err)
	}
	// Each version of cgroups has at most one of these files.
	_ = set("memory.swap.max", 0)
	_ = set("memory.memsw.limit_in_bytes", limitBytes)
	return cgroup(dir)
}

// command returns a command that joins the group before it starts, so that it detects the limit.
func (g cgroup) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return exec.CommandContext(t.Context(), "sh", append([]string{"-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, string(g)}, args...)...)
}

var anonymousPattern = regexp.MustCompile(`(?m)^(?:anon|rss) (\d+)`)

// anonymousBytes returns the memory of the group that the kernel cannot reclaim.
func (g cgroup) anonymousBytes() (n int64) {
	stat, _ := os.ReadFile(filepath.Join(string(g), "memory.stat"))
	if m := anonymousPattern.FindSubmatch(stat); m != nil {
		n, _ = strconv.ParseInt(string(m[1]), 10, 64)
	}
	return n
}
