// Package changes notifies clients of changes in a database. It implements the publish-subscribe
// core of the Changes API, through which a connected client receives events as they happen.
//
// A Subscription belongs to one client connection, and holds its watches. A watch is a filter that
// selects changes, for example by document or by collection. A Hub passes each change to the
// subscriptions that have joined it. These types are unrelated to the subscription tasks of package
// subscription, and to the hubs of replication.
//
// Start at Hub.Publish (hub.go), which distributes changes, and Subscription.Take
// (subscription.go), which returns them to one subscriber. The kinds of changes are in change.go,
// the watches in watch.go, and the client commands that manage watches in command.go.
//
// A subscription receives each change at most once, however many of its watches match, and in the
// order of publication. Publish never waits for a slow subscription. When its queue exceeds a
// limit, the subscription drops all queued changes and fails with an OverflowError. A client that
// knows that it has missed changes can reload its data, whereas a silent loss would leave it stale
// forever.
//
// The package knows nothing about commits or connections, does no I/O, and starts no goroutines.
// Hub.mu is held while the list of subscriptions is replaced, and Subscription.mu while a
// subscription's queue or watches are accessed. The two are never held together, nor during calls
// out of the package.
package changes
