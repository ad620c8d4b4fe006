package mistake

import "github.com/rookerydb/rookery/internal/base/fault"

const newToken = "create a new token with rookery cluster token create"

// Errors of a node that tries to join a secured cluster.
var (
	PortTaken    = &Mistake{"port-in-use", fault.Unavailable, "Another program, or another node, listens on the port.", "stop it, or choose another port with --ServerUrl"}
	TokenMissing = &Mistake{
		"token-missing", fault.Invalid, "A secured cluster only admits nodes that have a join token.", "run rookery cluster token create, and start the new node with the command that it prints",
	}
	TokenTypo    = &Mistake{"token-malformed", fault.Invalid, "The join token was cut off or changed while it was copied.", "copy the whole line again"}
	TokenUnknown = &Mistake{"token-unknown", fault.Forbidden, "The join token was revoked, or expired long ago.", newToken}
	TokenExpired = &Mistake{"token-expired", fault.Forbidden, "A join token lasts an hour, unless it was created with another duration.", newToken}
	TokenUsedUp  = &Mistake{"token-used-up", fault.Forbidden, "The join token was limited to a number of nodes.", newToken}
	TokenForeign = &Mistake{"token-of-another-cluster", fault.Forbidden, "The URL leads to another cluster, or to a server that only pretends to be this one.", "check that the URL and the token belong together"}
	ClockOff     = &Mistake{"clock-skew", fault.Unavailable, "The clocks of two nodes differ by more than five minutes.", "synchronize both machines with a time server"}
	NoWayBack    = &Mistake{
		"unreachable-from-cluster", fault.Unavailable, "A firewall or NAT hides the new node, or it announces an address that only works on its own machine.",
		"open its port, or set its PublicServerUrl to an address that the other nodes can reach",
	}
	NotAMember   = &Mistake{"not-a-member", fault.Unavailable, "The URL leads to a node that has not joined a cluster itself, or to another program.", "use the URL of a node that is in the cluster"}
	HasDatabases = &Mistake{"join-with-databases", fault.Invalid, "Only an empty node can join a cluster.", "let the other node join this one, or export the databases and join with an empty DataDir"}
	OwnAuthority = &Mistake{"join-with-own-authority", fault.Invalid, "The node was first started with --secure alone, which created a cluster of its own.", "join with an empty DataDir"}
)

var ofJoining = []*Mistake{PortTaken, TokenMissing, TokenTypo, TokenUnknown, TokenExpired, TokenUsedUp, TokenForeign, ClockOff, NoWayBack, NotAMember, HasDatabases, OwnAuthority}

const joinAgain = "restart that node with --join and a new token"

// Errors on a connection between two nodes.
var (
	NotANode = &Mistake{
		"not-a-node-certificate", fault.Forbidden, "A public, user or copied certificate was put in place of certificates/node.pem.", "delete certificates/node.pem on that node and restart it",
	}
	OtherCluster = &Mistake{"node-of-another-cluster", fault.Forbidden, "An address now leads to a node of another cluster.", "check Cluster.Join and the addresses in rookery cluster status"}
	NodeExpired  = &Mistake{"node-certificate-expired", fault.Forbidden, "Nodes renew their own certificates, so a clock is wrong or a disk is full.", "check the clocks and the log of that node"}
	NodeRetired  = &Mistake{"node-authority-retired", fault.Forbidden, "The node was away when the cluster's authority was rotated with --now.", joinAgain}
	NodeRemoved  = &Mistake{"node-removed", fault.Forbidden, "The node was removed from the cluster.", joinAgain}
)

var ofNodes = []*Mistake{NotANode, OtherCluster, NodeExpired, NodeRetired, NodeRemoved}
