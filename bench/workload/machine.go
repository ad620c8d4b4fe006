package workload

import (
	"fmt"
	"io"
	"runtime"
)

// PrintMachine describes the machine on which results are measured: CPU, cores, memory, operating
// system, and the file system of dir.
func PrintMachine(w io.Writer, dir string) {
	fmt.Fprintf(w, "machine: %s, %d cores, %s, %s/%s, %s; data on %s\n",
		processor(), runtime.NumCPU(), memory(), runtime.GOOS, runtime.GOARCH, runtime.Version(), fileSystem(dir))
}
