// Package ecmaregexp matches the regular expressions of ECMAScript within a budget of steps and memory.
//
// The syntax is that of ECMA-262, section 22.2, with the flag u. As in its Annex B, any punctuation
// may be escaped, and a brace or bracket without a meaning stands for itself. A pattern that is valid
// only in RE2, such as (?i)a\z, has its meaning there.
//
// Start at Compile. It hands a pattern to package regexp, which takes linear time, unless the pattern
// needs backtracking (backtrack.go). A Regexp is immutable, and a Matcher belongs to one goroutine.
package ecmaregexp
