// Package histories checks what the clients of a cluster observed against the guarantees in
// docs/isolation.md.
//
// A history is a list of Op (history.go). Each kind of workload has a checker: registers.go
// (linearizability, using Porcupine), lists.go (list-append, using test/isolation), bank.go and
// set.go. The workloads are modeled on Jepsen's. test/simulation also uses the register checker.
//
// "make histories" runs TestHistories (run_unix_test.go). The clients of all workloads
// (workloads_unix_test.go) use three real processes, which are killed, paused and partitioned
// (nodes.Faults). At the end, one node is lost permanently. The seed determines the faults and the
// clients' choices, but not the timing, so a failed run saves its history and the nodes' logs.
package histories
