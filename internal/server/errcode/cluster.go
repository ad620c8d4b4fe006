package errcode

import "github.com/rookerydb/rookery/internal/base/fault"

const fixNewToken = "create a new token with rookery cluster token create"

// Errors of a node that starts up and tries to join a secured cluster. PortInUse can occur at any
// start.
var (
	PortInUse = &Descriptor{
		"port-in-use", fault.Unavailable, "Another program, or another node, listens on the port.",
		"stop it, or choose another port with --ServerUrl",
	}
	TokenMissing = &Descriptor{
		"token-missing", fault.Invalid, "A secured cluster only admits nodes that have a join token.",
		"run rookery cluster token create, and start the new node with the command that it prints",
	}
	TokenMalformed = &Descriptor{
		"token-malformed", fault.Invalid, "The join token was cut off or changed while it was copied.", "copy the whole line again",
	}
	TokenUnknown = &Descriptor{"token-unknown", fault.Forbidden, "The join token was revoked, or expired long ago.", fixNewToken}
	TokenExpired = &Descriptor{
		"token-expired", fault.Forbidden, "A join token lasts an hour, unless it was created with another duration.", fixNewToken,
	}
	TokenUsedUp          = &Descriptor{"token-used-up", fault.Forbidden, "The join token was limited to a number of nodes.", fixNewToken}
	TokenClusterMismatch = &Descriptor{
		"token-of-another-cluster", fault.Forbidden,
		"The URL leads to another cluster, or to a server that only pretends to be this one.",
		"check that the URL and the token belong together",
	}
	ClockSkew = &Descriptor{
		"clock-skew", fault.Unavailable, "The clocks of two nodes differ by more than five minutes.",
		"synchronize both machines with a time server",
	}
	UnreachableFromCluster = &Descriptor{
		"unreachable-from-cluster", fault.Unavailable,
		"A firewall or NAT hides the new node, or it announces an address that only works on its own machine.",
		"open its port, or set its PublicServerUrl to an address that the other nodes can reach",
	}
	NotAMember = &Descriptor{
		"not-a-member", fault.Unavailable,
		"The URL leads to a node that has not joined a cluster itself, or to another program.",
		"use the URL of a node that is in the cluster",
	}
	BadClusterSecret = &Descriptor{
		"cluster-secret-file", fault.Invalid, "The file in Cluster.SecretFile is missing, unreadable, too short or too long.",
		"copy the file from another node, or create a new one with 'rookery cluster secret FILE'",
	}
	ClusterSecretMismatch = &Descriptor{
		"cluster-secret-mismatch", fault.Forbidden, "A node and one of its seeds do not have the same cluster secret.",
		"give all nodes the same Cluster.SecretFile, and restart the nodes whose file has changed",
	}
	HasDatabases = &Descriptor{
		"join-with-databases", fault.Invalid, "Only an empty node can join a cluster.",
		"let the other node join this one, or export the databases and join with an empty DataDir",
	}
	HasOwnAuthority = &Descriptor{
		"join-with-own-authority", fault.Invalid,
		"The node was first started with --secure alone, which created a cluster of its own.",
		"join with an empty DataDir",
	}
)

var joinCodes = []*Descriptor{
	PortInUse, TokenMissing, TokenMalformed, TokenUnknown, TokenExpired, TokenUsedUp, TokenClusterMismatch, ClockSkew,
	UnreachableFromCluster, NotAMember, HasDatabases, HasOwnAuthority, BadClusterSecret, ClusterSecretMismatch,
}

const fixJoinAgain = "restart that node with --join and a new token"

// Errors on a connection between two nodes.
var (
	NotANode = &Descriptor{
		"not-a-node-certificate", fault.Forbidden,
		"A public, user or copied certificate was put in place of certificates/node.pem.",
		"delete certificates/node.pem on that node and restart it",
	}
	OtherCluster = &Descriptor{
		"node-of-another-cluster", fault.Forbidden, "An address now leads to a node of another cluster.",
		"check Cluster.Join and the addresses in rookery cluster status",
	}
	NodeCertificateExpired = &Descriptor{
		"node-certificate-expired", fault.Forbidden,
		"Nodes renew their own certificates, so a clock is wrong or a disk is full.",
		"check the clocks and the log of that node",
	}
	NodeAuthorityRetired = &Descriptor{
		"node-authority-retired", fault.Forbidden, "The node was away when the cluster's authority was rotated with --now.", fixJoinAgain,
	}
	NodeNotJoined = &Descriptor{
		"node-not-joined", fault.Forbidden, "A member has started with an empty data directory.",
		"check that node's volume, or run rookery node replace if its data is lost",
	}
	NodeRemoved = &Descriptor{"node-removed", fault.Forbidden, "The node was removed from the cluster.", fixJoinAgain}
)

var nodeCodes = []*Descriptor{NotANode, OtherCluster, NodeCertificateExpired, NodeAuthorityRetired, NodeNotJoined, NodeRemoved}
