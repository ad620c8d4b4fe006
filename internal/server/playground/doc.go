// Package playground turns a node into a public demo server: it limits what anonymous visitors can
// do, and regularly replaces all data with the sample database. See ADR 0133.
//
// Start at [Open]. Each limit is enforced at the one point that all paths to its resource share:
//
//   - Package api checks each request with [CheckRoute] and [Playground.Admit].
//   - Requests and operations run inside [Playground.Run], which limits their time.
//   - Cluster commands pass through [Playground.InterceptProposal], which limits the databases, the
//     indexes and the cluster state.
//   - Files grow through [Playground.LimitFS].
//
// [Playground.Start] starts the goroutine that resets the data, and [Playground.Stop] ends it. No
// lock is acquired while another is held.
package playground
