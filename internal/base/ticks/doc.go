// Package ticks converts between the time spans in documents and their lengths in ticks of 100
// nanoseconds. Indexes, conditions and C# definitions use it to compare time spans by length.
//
// Unlike package timespan, which reads settings leniently, it accepts only the format that .NET
// writes, and covers the whole range of TimeSpan exactly. The package has no state.
package ticks
