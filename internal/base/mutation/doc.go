// Package mutation supports mutation testing. It lets a build enable one deliberate bug at a time,
// in storage or in the layers above it, to verify that the tests detect it. Such a bug is called a
// [Fault], which has nothing to do with the error kinds of package fault.
//
// The code of each fault sits in the package that it breaks, behind a call to the function [Is].
// Without the build tag "planted", that function always returns false, and the compiler removes the
// faulty code. With the tag, the fault whose name is passed to the linker is active:
//
//	go test -tags planted -ldflags "-X github.com/rookerydb/rookery/internal/base/mutation.active=skip-data-sync" ./internal/storage
//
// "make scorecard" does this for every fault and prints which ones the tests detected. When a
// defect reaches users, add a fault for it here.
package mutation
