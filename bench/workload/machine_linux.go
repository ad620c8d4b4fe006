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
	"time"

	"golang.org/x/sys/unix"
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
func memory() string {
	kilobytes, _, _ := strings.Cut(procField("/proc/meminfo", "MemTotal"), " ")
	n, err := strconv.ParseFloat(kilobytes, 64)
	if err != nil {
		return "unknown memory"
	}
	return fmt.Sprintf("%.1f GiB of memory", n/(1<<20))
}

// bytesToDisk returns the number of bytes that this process has written to block devices since it
// started, or false if the system does not report it.
func bytesToDisk() (int64, bool) {
	n, err := strconv.ParseInt(procField("/proc/self/io", "write_bytes"), 10, 64)
	return n, err == nil
}

// bytesWrittenToDevice returns the number of bytes that all processes have written to the block
// device that holds dir, or false if the file system has no single device.
func bytesWrittenToDevice(dir string) (int64, bool) {
	var stat unix.Stat_t
	if unix.Stat(dir, &stat) != nil {
		return 0, false
	}
	device := uint64(stat.Dev) //nolint:unconvert // Dev is uint32 on some systems
	text, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(device), unix.Minor(device)))
	// See Documentation/block/stat.rst in the source of Linux.
	const sectorsWrittenColumn, sectorBytes = 6, 512
	columns := strings.Fields(string(text))
	if err != nil || len(columns) <= sectorsWrittenColumn {
		return 0, false
	}
	sectors, err := strconv.ParseInt(columns[sectorsWrittenColumn], 10, 64)
	return sectors * sectorBytes, err == nil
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
	for _, child := range childrenOf(pid) {
		childBytes, _ := MemoryOf(child) // 0 for a child that has exited meanwhile
		bytes += childBytes
	}
	return bytes, true
}

// childrenOf returns the processes that the main thread of a process has started.
func childrenOf(pid int) (children []int) {
	// Without this file, the process is assumed to have no children.
	list, _ := os.ReadFile(fmt.Sprintf("/proc/%[1]d/task/%[1]d/children", pid))
	for text := range strings.FieldsSeq(string(list)) {
		if child, err := strconv.Atoi(text); err == nil {
			children = append(children, child)
		}
	}
	return children
}

// usageOf returns the resource usage of a process and its descendants.
func usageOf(pid int) (processUsage, error) {
	proc := fmt.Sprintf("/proc/%d", pid)
	stat, err := os.ReadFile(proc + "/stat")
	if err != nil {
		return processUsage{}, err
	}
	var usage processUsage
	// The columns 11 to 14 after the program's name are utime, stime, cutime and cstime, in
	// hundredths of a second. See proc_pid_stat(5).
	text := string(stat)
	for _, column := range strings.Fields(text[strings.LastIndex(text, ")")+1:])[11:15] {
		ticks, _ := strconv.ParseInt(column, 10, 64)
		usage.cpu += time.Duration(ticks) * 10 * time.Millisecond
	}
	usage.readBytes, _ = strconv.ParseInt(procField(proc+"/io", "read_bytes"), 10, 64)
	usage.writtenBytes, _ = strconv.ParseInt(procField(proc+"/io", "write_bytes"), 10, 64)
	files, _ := os.ReadDir(proc + "/fd")
	usage.openFiles = len(files)
	for _, child := range childrenOf(pid) {
		childUsage, _ := usageOf(child) // zero for a child that has exited meanwhile
		usage.cpu += childUsage.cpu
		usage.readBytes += childUsage.readBytes
		usage.writtenBytes += childUsage.writtenBytes
		usage.openFiles += childUsage.openFiles
	}
	return usage, nil
}

// evictFiles removes the files under dir from the page cache. No process may have them mapped.
func evictFiles(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
	})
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
