// Package docpolicy defines the rules for a database's writes as one immutable value, Config. It also
// parses the policies for revisions and compression from the JSON that clients send. Packages version
// and revision apply them.
package docpolicy
