// Package mutation supports mutation testing. It lets a build enable one deliberate bug at a time,
// in storage or in the layers above it, to verify that the tests detect it.
//
// Without the build tag planted, Is always returns false, and the compiler removes the faulty code.
// With the tag, the fault whose name is passed to the linker is active:
//
//	go test -tags planted -ldflags "-X github.com/rookerydb/rookery/internal/base/mutation.active=skip-data-sync" ./internal/storage
//
// "make scorecard" does this for every fault and prints which ones the tests detected. When a
// defect reaches users, add a fault for it here.
package mutation
