package workload

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Cgroup is a Linux control group that limits the memory of a server, including its page cache.
// The user creates it, because the right place in the hierarchy depends on the machine. The zero
// value means no limit.
type Cgroup struct {
	dir        string
	LimitBytes int64
}

// loadCgroup reads the memory limit of the cgroup in dir, which may be of version 1 or 2.
func loadCgroup(dir string) (Cgroup, error) {
	if dir == "" {
		return Cgroup{}, errors.New("-cgroup must name the folder of a cgroup with a memory limit, such as 512 MB")
	}
	text, err := os.ReadFile(filepath.Join(dir, "memory.max"))
	if errors.Is(err, fs.ErrNotExist) {
		text, err = os.ReadFile(filepath.Join(dir, "memory.limit_in_bytes"))
	}
	if err != nil {
		return Cgroup{}, fmt.Errorf("-cgroup: %w", err)
	}
	// Without a limit, version 2 reports "max", and version 1 almost the largest int64.
	limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil || limit >= 1<<62 {
		return Cgroup{}, fmt.Errorf("-cgroup %s has no memory limit", dir)
	}
	return Cgroup{dir: dir, LimitBytes: limit}, nil
}

// Start starts cmd in the cgroup. A shell joins the cgroup and then executes the program, so that
// the program sees the limit at its start, and all of its memory counts. The shell inherits the
// open file cgroup.procs, because cmd may run as another user.
func (g Cgroup) Start(cmd *exec.Cmd) error {
	if g.dir == "" {
		return cmd.Start()
	}
	procs, err := os.OpenFile(filepath.Join(g.dir, "cgroup.procs"), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer procs.Close()
	cmd.ExtraFiles = []*os.File{procs}
	cmd.Args = append([]string{"sh", "-c", `echo $$ >&3 && exec "$0" "$@" 3>&-`, cmd.Path}, cmd.Args[1:]...)
	cmd.Path = "/bin/sh"
	return cmd.Start()
}
