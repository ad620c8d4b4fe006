// Package spool holds intermediate results of any size in little memory. A Buffer keeps bytes in
// their order, and a Sorter sorts records. Both reserve their memory from the account of a context,
// and move the rest to a temporary file. If no file can be written, they reserve memory instead.
//
// The package has no goroutines and no locks.
package spool
