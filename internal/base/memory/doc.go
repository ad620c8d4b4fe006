// Package memory determines how much memory the process may use, reports how it is used, and
// detects memory pressure.
//
// Start at [Detect] and [Machine.Limit] (machine.go), which find the limits set by cgroups and by
// the machine. [NewProfile] derives the sizes of caches and buffers from the limit. [NewReport]
// breaks down the memory in use.
//
// A [Budget] (budget.go) divides the limit among requests and jobs, each of which grows an [Account]
// before it allocates. pool.go has the rules for waiting. One mutex, Budget.mu, guards all accounts.
//
// [Copy], [Append] and [Grow] handle slices that can be as large as a document.
//
// [PressureMonitor] decides whether memory is low, [AddressMonitor] whether the address space is
// nearly exhausted, and [Scavenger] when to return unused memory to the operating system. All three
// are state machines that do no I/O. The caller measures periodically, passes each measurement (a
// reading) to their Step methods, and acts on the result.
//
// The package starts no goroutines and makes no calls to higher layers. Other packages read the
// current state from a [StatusHolder].
package memory
