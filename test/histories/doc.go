// Package histories checks what the clients of a cluster saw against what docs/isolation.md promises.
//
// A history is a list of Op (history.go). There is one checker for each kind of workload: registers.go (linearizability, by Porcupine), lists.go (list-append,
// by test/isolation), bank.go and set.go. The workloads follow those of Jepsen. test/simulation uses the checker of registers too.
//
// "make histories" runs TestHistories (run_unix_test.go): the clients of all workloads (workloads_unix_test.go) use three real processes, which are killed, paused
// and cut off (faults_unix_test.go). In the end one node is lost for good. The seed decides the faults and the clients' choices, but not the timing,
// so a failed run leaves its history and the logs of the nodes.
package histories
