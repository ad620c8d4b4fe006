// Package sqltest has the batches and options that the tests of all relational databases use. Start at Shop.
package sqltest
