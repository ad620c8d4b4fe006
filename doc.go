// Package rookery runs a Rookery database server inside a Go program.
//
// [Open] starts a [Node]. It is the same server that the rookery binary runs, with the same data
// files and the same HTTP API, but it does not listen on a socket. Use [Node.Store] to open
// sessions on one of its databases:
//
//	node, err := rookery.Open(rookery.Options{Dir: "data"})
//	if err != nil {
//		return err
//	}
//	defer node.Close()
//	store, err := node.Store(ctx, "shop")
//
// [Node.HTTPClient] sends arbitrary HTTP requests to the node in memory. To make the node reachable
// from other processes, serve [Node.Handler].
//
// See package [github.com/rookerydb/rookery/client] for working with documents, and package
// [github.com/rookerydb/rookery/rookerytest] for databases that last as long as a test.
package rookery
