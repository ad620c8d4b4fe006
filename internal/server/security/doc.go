// Package security manages the credentials of a secured node and its cluster, and authenticates
// callers. See ADR 0066.
//
// Start at Open (service.go) and Service.Identify (clients.go). Data that all nodes share is stored
// in tables in the cluster state (table.go), with secrets sealed (encrypted) under the
// cluster key (sealing.go). The etag of a record in such a table is its version, on which a change
// can be made conditional. Data that belongs to one node is stored in its "certificates" directory.
//
// For server certificates from other CAs, start at Service.ServerCertificate (serving.go); see ADR 0069.
// For API keys, start at Service.Login (keys_login.go); see ADR 0068.
// For single sign-on, start at SSO (sso.go); see ADR 0190.
// For proxies that terminate TLS, start at Service.AdmitProxy (proxies.go); see ADR 0138.
//
// Each node has a node certificate from the cluster's own CA, which names the cluster and the
// node's instance (its node ID). A rotation (rotation.go) replaces that CA. Nodes connect
// to each other through Peers (peers.go), and verify each other's certificates in trust.go. A new
// node joins with Service.Join (join_client.go), and a member handles the request in
// Service.ServeJoins (join_server.go). In this package, a member is any node of the cluster,
// whether or not it votes. See ADR 0067. Nodes that share a cluster secret need no token
// (seeds.go, ADR 0132).
//
// Three hashes refer to a certificate. Its thumbprint is the SHA-1 hash that users and clients see,
// its fingerprint is the SHA-256 hash by which tables identify it, and its key hash identifies its
// public key. A grant (access.Grant) lists a credential's permissions, including its clearance
// (cluster-wide role). A join token admits a new node; it is unrelated to the bearer and session
// tokens that are issued for API keys.
//
// The package knows nothing about HTTP. Its goroutines are owned by Service.Run and
// Service.ServeJoins. None of its mutexes is acquired while another one of them is held.
package security
