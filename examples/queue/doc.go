// Package queue books payments on accounts through a queue: an example of a subscription with competing workers, whose effects happen once.
//
// Start at queue.go: Create defines the queue, Send is the producer and Work the worker. The folder demo has a program that runs them.
//
// docs/guides/queues.md explains it, and a test keeps its code equal to this.
package queue
