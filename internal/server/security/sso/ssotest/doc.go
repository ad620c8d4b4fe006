// Package ssotest has an identity provider that signs any claims, including those that no real provider
// would issue. The Studio's tests use a real one.
package ssotest
