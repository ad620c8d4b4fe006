// Package webhook posts the batches of a subscription to a web address. It is a worker like any other, which runs inside the subscription's owner.
//
// Start at Run (run.go). sender.go decides what an answer means for the documents, post.go makes one request, and sign.go signs it as https://www.standardwebhooks.com says.
//
// One request is out at a time. A receiver that is down holds up the subscription and costs no document a try. Connections are made by outgoing.Policy alone, and redirects are not followed. Errors
// name the receiver by its host, as the rest of a URL is often a credential, and quote nothing of a response but a member that is meant for it: whoever defines a webhook must not be able to read
// other services through it.
//
// The package starts no goroutine but those of net/http.
package webhook
