package main

import (
	"os"
	"runtime"
)

// extraProcs is the number of Ps (scheduler slots) added to GOMAXPROCS, and so the number of
// goroutines that can block in a synchronous disk write without delaying other goroutines. Usually
// there is one such goroutine for each database that is committing.
const extraProcs = 4

// raiseGOMAXPROCS raises GOMAXPROCS by extraProcs, unless the operator has set the environment
// variable GOMAXPROCS.
//
// A commit spends most of its time in a disk write. If all Ps are busy when the write returns, the
// committing goroutine queues behind every runnable request, and all requests that share this group
// commit wait with it.
//
// The table shows requests per second from "rookery-bench http" on two CPUs, for puts and gets by
// 32 clients, with GOMAXPROCS alternating between 2 and 6. The measurement was run twice, so there
// are two figures for each setting. Each figure is the median of three rounds.
//
//	         GOMAXPROCS=2     GOMAXPROCS=6
//	put/32   23,900  27,500   28,900  30,700
//	get/32   45,300  52,500   67,800  60,600
func raiseGOMAXPROCS() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + extraProcs)
	}
}
