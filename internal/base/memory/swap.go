package memory

import (
	"io/fs"
	"os"
	"path"
	"slices"
)

// CanSwap reports whether the kernel may write pages of this process to a swap device. It is true unless
// Linux shows that the machine or the cgroup has no swap space.
func CanSwap() bool { return canSwap(os.DirFS("/")) }

func canSwap(root fs.FS) bool {
	if total, ok := lookupNumber(readFile(root, "proc/meminfo"), "SwapTotal:"); ok && total == 0 {
		return false
	}
	return !slices.ContainsFunc(readCgroups(root), func(c cgroup) bool {
		limit, ok := readNumber(root, path.Join(c.dir, "memory.swap.max"))
		return ok && limit == 0
	})
}
