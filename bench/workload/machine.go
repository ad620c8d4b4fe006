package workload

import (
	"fmt"
	"io"
	"runtime"
)

// DescribeMachine describes the machine on which results are measured: CPU, cores, memory,
// operating system, and the file system of dir.
func DescribeMachine(dir string) string {
	return fmt.Sprintf("%s, %d cores, %s, %s/%s, data on %s",
		processor(), runtime.NumCPU(), memory(), runtime.GOOS, runtime.GOARCH, fileSystem(dir))
}

// PrintMachine prints the result of DescribeMachine, and the version of Go.
func PrintMachine(w io.Writer, dir string) {
	fmt.Fprintf(w, "machine: %s; %s\n", DescribeMachine(dir), runtime.Version())
}
