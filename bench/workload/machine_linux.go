package workload

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// fileSystem returns the type of the file system that dir is on. It recognizes the type by its
// magic number, as listed in statfs(2).
func fileSystem(dir string) string {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(dir, &stat); err != nil {
		return "unknown"
	}
	kinds := map[int64]string{
		0xef53: "ext4", 0x58465342: "xfs", 0x9123683e: "btrfs", 0x01021994: "tmpfs", 0x858458f6: "ramfs", 0x794c7630: "overlayfs",
		0x2fc12fc1: "zfs", 0x6969: "nfs",
	}
	if kind, ok := kinds[int64(stat.Type)]; ok { //nolint:unconvert // Type is int32 on some systems
		return kind
	}
	return fmt.Sprintf("file system %#x", stat.Type)
}

// processor returns the model name of the first core.
func processor() string { return procField("/proc/cpuinfo", "model name") }

// memory returns the size of the machine's memory.
func memory() string { return procField("/proc/meminfo", "MemTotal") }

// bytesToDisk returns the number of bytes that this process has written to block devices since it
// started, or false if the system does not report it.
func bytesToDisk() (int64, bool) {
	n, err := strconv.ParseInt(procField("/proc/self/io", "write_bytes"), 10, 64)
	return n, err == nil
}

// anonymousBytes returns the resident memory of this process that is not backed by a file, or false
// if the system does not report it.
func anonymousBytes() (int64, bool) {
	kilobytes, _, _ := strings.Cut(procField("/proc/self/status", "RssAnon"), " ")
	n, err := strconv.ParseInt(kilobytes, 10, 64)
	return n << 10, err == nil
}

// MemoryOf returns the anonymous memory of a process and its descendants, excluding shared memory
// segments. Pages that they share after a fork are counted once. ok is false if the system does not
// report it.
func MemoryOf(pid int) (bytes int64, ok bool) {
	proc := fmt.Sprintf("/proc/%d", pid)
	kilobytes, _, _ := strings.Cut(procField(proc+"/smaps_rollup", "Pss_Anon"), " ")
	bytes, err := strconv.ParseInt(kilobytes, 10, 64)
	if err != nil {
		return 0, false
	}
	bytes <<= 10
	// without this file, the process is assumed to have no children
	children, _ := os.ReadFile(fmt.Sprintf("%s/task/%d/children", proc, pid))
	for child := range strings.FieldsSeq(string(children)) {
		if pid, err := strconv.Atoi(child); err == nil {
			childBytes, _ := MemoryOf(pid) // 0 for a child that has exited meanwhile
			bytes += childBytes
		}
	}
	return bytes, true
}

// AllocatedBytes returns the disk space that the files under dir occupy, including preallocated
// blocks, which stat(2) counts in units of 512 bytes. dir may also name a single file. Files may be
// created and deleted during the call.
func AllocatedBytes(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) && path != dir {
			return nil
		}
		if err != nil || entry.IsDir() {
			return err
		}
		var stat syscall.Stat_t
		if err := syscall.Lstat(path, &stat); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		total += stat.Blocks * 512
		return nil
	})
	return total, err
}

// syncDisks writes the operating system's dirty pages to the disks.
func syncDisks() { syscall.Sync() }

// procField returns the value of the first line "name: value" in file, or "unknown".
func procField(file, name string) string {
	f, err := os.Open(file)
	if err != nil {
		return "unknown"
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), ":")
		if strings.TrimSpace(key) == name {
			return strings.TrimSpace(value)
		}
	}
	return "unknown"
}
