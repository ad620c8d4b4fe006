// Package queue books payments on accounts through a queue. It is an example of a subscription with
// competing workers whose effects are applied exactly once.
//
// [Queue.Create] defines the queue, [Queue.Send] is the producer, and [Queue.Work] is the worker.
// The demo directory has a program that runs them.
//
// docs/develop/queues.md explains the example, and a test checks that the code in the guide matches
// this package.
package queue
