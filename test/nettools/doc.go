// Package nettools tests processes of rookery-net, alone and in front of a secured node. The node
// runs in the test process, where its goroutines can be inspected. All addresses are on loopback.
//
// "make nettools" runs the tests, which need Linux and the build tag nettools. Start at Start.
package nettools
