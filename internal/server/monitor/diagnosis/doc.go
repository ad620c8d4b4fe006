// Package diagnosis gathers the evidence that explains a fault: saved metrics, CPU and heap
// profiles, and debug packages. Package doctor interprets it.
//
// Start at Service. Service.RunRecorder saves the metrics to a ring file (recorder.go, ring.go), and
// Service.RunProfiler derives the notes of the CPU and memory metrics (cpu.go, heap.go). Both only
// read the published history, so they never delay the sampler. Collect reads the parts of a debug
// package, and Service.CollectCluster adds the packages of the other nodes.
//
// Two kinds of goroutines can outlive their callers, because a system call on a stalled disk cannot
// be canceled: the writer of the ring file, and the reader of a part. No lock is held while another
// is acquired.
package diagnosis
