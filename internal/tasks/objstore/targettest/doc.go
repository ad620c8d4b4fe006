// Package targettest provides an in-memory backup target with fault injection, and a conformance
// suite that every target must pass.
//
// Start at New and Memory.SetFaults, or at Run.
package targettest
