// Package decimal implements the arithmetic of .NET's decimal type: a 96-bit integer with a scale
// of up to 28, which gives 28 or 29 significant digits.
//
// Start at Decimal (decimal.go). Sums and products are exact if they fit. Otherwise they are
// rounded once, half to even (fit.go). An operation fails if its result is so large or so small
// that a float64 would represent it more precisely; the caller then falls back to float64.
//
// Package linq keeps numbers of up to 18 digits in 64 bits and uses this package only for longer
// ones. The package is tuned for that use: only division by a divisor wider than 64 bits allocates,
// whereas cockroachdb/apd and shopspring/decimal allocate for every result and take three times as
// long.
package decimal
