// Package access defines the authorization rules: which permissions a credential grants. Start at
// Grant.May.
//
// The package is pure logic, and knows nothing about certificates or HTTP. Package security
// authenticates callers.
package access
