// Package histories checks what the clients of a cluster observed against the guarantees in
// docs/reference/isolation.md.
//
// A history is a list of operations (Op, in history.go). A workload is a pattern of operations,
// modeled on Jepsen's, and each kind has a checker:
//   - registers.go: reads and compare-and-swap writes of single values, checked for linearizability
//     with Porcupine. test/simulation uses this checker too.
//   - lists.go: transactions that read lists and append to them, checked by test/isolation.
//   - bank.go: transfers between accounts, which must keep the total.
//   - set.go: additions to a set, none of which may be lost or duplicated.
//
// "make histories" runs TestHistories (run_unix_test.go). The clients of all workloads
// (workloads_unix_test.go) use three real processes, which are killed, paused and partitioned
// (nodes.Faults). At the end, one node is lost permanently. The seed determines the faults and the
// clients' choices, but not the timing, so a failed run saves its history and the nodes' logs.
//
// A second run uses a strict database. Its workloads (strict_workloads_unix_test.go) use ordinary
// sessions of the Go client, and of the official Node.js client, which runs in a child process.
package histories
