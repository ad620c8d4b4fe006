// Package decimal implements the arithmetic of .NET's decimal type: a 96-bit integer with a scale
// of up to 28, which gives 28 or 29 significant digits.
//
// Start at Decimal (decimal.go). Sums and products are exact if they fit. Otherwise they are
// rounded once, half to even (fit.go). An operation fails if the integer part of its result needs
// more than 96 bits, or if the result is so small that rounding it to 28 decimal places leaves
// fewer significant digits than a float64 has. The caller then falls back to float64.
//
// Package linq keeps numbers of up to 18 digits in 64 bits and uses this package only for longer
// ones. The package is tuned for that use: only remainders and division by a divisor wider than 64
// bits allocate, whereas cockroachdb/apd and shopspring/decimal allocate for every result and take
// three times as long.
package decimal
