// Package access has the rules of who may do what. Start at Grant.May.
//
// It is pure: it knows neither certificates nor HTTP. Package security finds out who a caller is.
package access
