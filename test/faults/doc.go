// Package faults tests alerts and diagnosis with real processes. Its tests need Linux and the build
// tag "operations", and are run by "make faults" and "make healthy".
//
// Start at TestFaults, which plants each fault of table_test.go in its own servers, and checks the
// alert, the metric, the log and the doctor. healthy_test.go checks that a cluster without faults
// raises no warning.
//
// No fault affects the rest of the machine. A small disk is a tmpfs in the mount namespace of one
// node. A slow disk, a wrong clock and a leak come from hooks that the binary has only with the
// build tag "faults".
package faults
