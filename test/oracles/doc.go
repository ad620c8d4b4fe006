// Package oracles compares Rookery with independent implementations: C# expressions with .NET, and
// full-text functions with Lucene 3.
//
// "make oracles" installs and runs them, with the seed FIRST. Without them, the tests compare with their
// recorded results for seed 1, which "make oracles UPDATE=-update" rewrites.
package oracles
