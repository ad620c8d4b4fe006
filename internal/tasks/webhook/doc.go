// Package webhook posts the batches of a subscription to a URL. The server at that URL is called
// the receiver. The package runs on the subscription's owner, and acts like any other worker (a
// consumer of the subscription): it takes batches of documents, and acknowledges them.
//
// Start at Run (run.go). sender.go decides what a response means for the documents, post.go makes
// one request, and sign.go signs it according to https://www.standardwebhooks.com.
//
// Only one request is in flight at a time. A receiver that is down stalls the subscription, but
// does not count as a failed delivery, so it turns no document into a dead letter (a document that
// the subscription has given up on).
//
// A user who defines a webhook must not be able to read other services through it. Connections are
// therefore made only through egress.Policy, redirects are not followed, and errors quote nothing
// from the body of a response except its Error properties. Errors name the receiver only by its
// host, because the rest of a URL is often a credential.
//
// The package starts no goroutines other than those of net/http.
package webhook
