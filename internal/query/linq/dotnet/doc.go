// Package dotnet implements the text conventions of .NET that C# index definitions rely on: format
// strings for dates, time spans and numbers, number styles and cultures, the order of strings,
// escapes and regular expressions.
//
// Start at the methods of Culture, and at NormalizeNumber. A layout is a .NET format string, and a tick
// is 100 nanoseconds. All functions are safe for concurrent use, and start no goroutines.
package dotnet
