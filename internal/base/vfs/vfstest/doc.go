// Package vfstest is the conformance suite that every implementation of vfs.FS must pass. Start at
// [Run].
package vfstest
