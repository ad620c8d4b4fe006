package clusterapi

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// The test drivers of RavenDB's client libraries form clusters and simulate node failures by
// sending scripts to the admin console. In RavenDB, such a script calls the server's internal
// objects, such as server.ServerStore. Rookery has no such objects: the node recognizes the few
// statements that the drivers send, emulates their effect, and rejects all others.

const driverScriptHint = "the console emulates only the statements that test drivers send to form a cluster, " +
	"and they cannot be mixed with other code"

// consoleStatement is a statement that the console supports. In its pattern, VALUE and BOOL are
// placeholders for arguments (see anyValue and anyBool), which run receives in order.
type consoleStatement struct {
	pattern string
	run     func(h *handler, r *web.Request, args []string) error
	// result is the JSON value that a "return" statement produces.
	result string
}

var consoleStatements = []consoleStatement{
	{pattern: `server.ServerStore.EnsureNotPassiveAsync(null, VALUE).Wait()`, run: (*handler).consoleBootstrap},
	{pattern: `server.ServerStore.ValidateFixedPort = false`, run: doNothing}, // Nodes never require fixed ports.
	{
		pattern: `server.ServerStore.AddNodeToClusterAsync(VALUE, VALUE, BOOL, BOOL, server.ServerStore.ServerShutdown).Wait()`,
		run:     (*handler).consoleAddNode,
	},
	{pattern: `server.ServerStore.WaitForTopology(VALUE, server.ServerStore.ServerShutdown).Wait()`, run: (*handler).consoleAwaitTopology},
	{pattern: `server.ServerStore.Cluster.WaitForIndexNotification(VALUE).Wait()`, run: (*handler).consoleAwaitIndex},
	// Rookery has no licenses, so the license check always succeeds.
	{pattern: `return server.ServerStore.LicenseManager.LicenseStatus.Type !== 'Invalid'`, run: doNothing, result: "true"},
	{pattern: `server.Dispose()`, run: (*handler).consoleStop},
	// Drivers send this together with the next statement.
	{pattern: `server.ServerStore.InitializationCompleted.Reset(true)`, run: doNothing},
	{pattern: `server.ServerStore.Initialized = false`, run: (*handler).consoleRejectRequests},
	{pattern: `var leader = server.ServerStore.Engine.CurrentLeader`, run: doNothing},
	{pattern: `if (leader) leader.StepDown()`, run: (*handler).consoleStepDown},
}

func doNothing(*handler, *web.Request, []string) error { return nil }

// isDriverScript reports whether script begins with one of consoleStatements.
func isDriverScript(script string) bool {
	statements, _ := parseStatements(script) // An error after the first statement does not matter.
	if len(statements) == 0 {
		return false
	}
	matched, _ := matchStatement(statements[0].tokens)
	return matched >= 0
}

// emulateDriverScript matches all statements before it runs any, so a script with an unsupported
// statement has no effect.
func (h *handler) emulateDriverScript(r *web.Request, script string) error {
	statements, err := parseStatements(script)
	if err != nil {
		return err
	}
	type call struct {
		*consoleStatement
		args []string
	}
	calls := make([]call, len(statements))
	for i, s := range statements {
		matched, args := matchStatement(s.tokens)
		if matched < 0 {
			return &web.UnsupportedError{
				What: "the statement " + web.Truncate(s.text),
				Hint: driverScriptHint,
			}
		}
		calls[i] = call{&consoleStatements[matched], args}
	}
	result := "null"
	for _, c := range calls {
		if err := c.run(h, r, c.args); err != nil {
			return err
		}
		if c.result != "" {
			result = c.result
		}
	}
	r.Str(`{"Result":`)
	r.Str(result)
	r.Str(`}`)
	return nil
}

// consoleBootstrap emulates bootstrapping a cluster. A node is already node A of its own cluster
// from its first start, so this only checks the requested tag.
func (h *handler) consoleBootstrap(_ *web.Request, args []string) error {
	if ownTag := h.server.NodeTag(); args[0] != ownTag && len(h.server.Cluster().State().Nodes) == 1 {
		return &web.InvalidError{What: "the tag of the first node", Value: args[0], Want: ownTag + ", with which it was started"}
	}
	return nil
}

// consoleAddNode adds a node to the cluster. The arguments of the statement are the node's URL, its
// tag, whether to fail if the cluster already has a node with that URL, and whether the node joins
// as a watcher, which does not vote.
func (h *handler) consoleAddNode(r *web.Request, args []string) error {
	url, tag, rejectExistingURL, watcher := args[0], args[1], args[2] == "true", args[3] == "true"
	if rejectExistingURL {
		for _, n := range h.server.Cluster().State().Nodes {
			if n.URL == url {
				return &state.NodeExistsError{Tag: n.Tag, Same: true}
			}
		}
	}
	_, err := h.membership.AddNode(r.HTTP.Context(), "", url, tag, watcher)
	return err
}

// consoleAwaitTopology waits until the node has applied an entry of its cluster's log. Until then,
// a node that has just joined knows only about itself, and not about the other nodes.
func (h *handler) consoleAwaitTopology(r *web.Request, _ []string) error {
	return h.server.AwaitIndex(r.HTTP.Context(), 1)
}

// consoleAwaitIndex waits until the node has applied the Raft log up to the index in args[0].
func (h *handler) consoleAwaitIndex(r *web.Request, args []string) error {
	raftIndex, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil {
		return &web.InvalidError{What: "the argument of WaitForIndexNotification", Value: args[0], Want: "a RaftCommandIndex"}
	}
	return h.server.AwaitIndex(r.HTTP.Context(), raftIndex)
}

func (h *handler) consoleStepDown(r *web.Request, _ []string) error {
	return h.server.Cluster().StepDown(r.HTTP.Context())
}

// consoleStop shuts the process down in the same way as when an operator stops it.
func (h *handler) consoleStop(*web.Request, []string) error {
	if h.stop == nil {
		return &web.UnsupportedError{What: "server.Dispose() on an embedded node", Hint: "end the program"}
	}
	h.stop()
	return nil
}

// consoleRejectRequests makes the node reject all requests except console scripts until it is
// restarted. The node stays in the cluster.
func (h *handler) consoleRejectRequests(*web.Request, []string) error {
	h.log.Warn("a console script silenced this node: it rejects requests until it is restarted")
	h.env.Silenced.Store(true)
	return nil
}
