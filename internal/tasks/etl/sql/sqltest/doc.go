// Package sqltest provides the batches and options that the tests of all relational databases
// share. Start at SampleBatch.
package sqltest
