package access

import (
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Permission is what a route or a stream asks of its caller. The zero value is none that anybody has.
type Permission uint8

// The permissions.
const (
	Anyone        Permission = iota + 1 // also callers without credentials
	AnyUser                             // any valid credential
	ReadDatabase                        // read the database that the request names
	WriteDatabase                       // change its documents
	AdminDatabase                       // change its settings
	Operate                             // create, change and delete databases; see the state of the node
	AdminCluster                        // change the members and the keys of the cluster
)

// String returns the permission as the list of routes shows it.
func (p Permission) String() string {
	return [...]string{"undeclared", "anyone", "valid user", "database read", "database write", "database admin", "operator", "cluster admin"}[p]
}

// Clearance is a caller's role in the cluster, named as in the protocol.
type Clearance string

// The clearances.
const (
	Unauthenticated Clearance = "UnauthenticatedClients"
	ValidUser       Clearance = "ValidUser"
	Operator        Clearance = "Operator"
	ClusterAdmin    Clearance = "ClusterAdmin"
	ClusterNode     Clearance = "ClusterNode"
)

// permission is the highest one that c gives by itself.
func (c Clearance) permission() Permission {
	switch c {
	case ClusterAdmin, ClusterNode:
		return AdminCluster
	case Operator:
		return Operate
	case ValidUser:
		return AnyUser
	default:
		return Anyone
	}
}

// Level is a user's access to one database, named as in the protocol.
type Level string

// The levels.
const (
	Read      Level = "Read"
	ReadWrite Level = "ReadWrite"
	Admin     Level = "Admin"
)

func (l Level) permission() Permission {
	switch l {
	case Admin:
		return AdminDatabase
	case ReadWrite:
		return WriteDatabase
	case Read:
		return ReadDatabase
	default:
		return AnyUser
	}
}

// Grant is what a credential allows. The zero value allows what Anyone may do.
type Grant struct {
	Clearance Clearance
	Databases map[string]Level `json:",omitempty"` // of a ValidUser, by name in any case
}

// May tells whether g gives a permission. database is the one that the request names, if any.
func (g Grant) May(p Permission, database string) bool {
	if p == 0 {
		return false
	}
	return p <= g.Clearance.permission() || g.Clearance == ValidUser && p <= g.Level(database).permission()
}

// Level returns what Databases says about a database; empty if nothing.
func (g Grant) Level(database string) Level {
	if level, ok := g.Databases[database]; ok {
		return level
	}
	key := state.Key(database) // names must be equal exactly when they lead to the same database
	for name, level := range g.Databases {
		if state.Key(name) == key {
			return level
		}
	}
	return ""
}

// MayManage tells whether g may create, change or delete a credential with another grant: nobody reaches above their own clearance.
func (g Grant) MayManage(other Grant) bool {
	return g.May(max(Operate, other.Clearance.permission()), "")
}

// Validate refuses a grant that does not mean what its author thinks, with an error of kind fault.Invalid.
func (g Grant) Validate() error {
	if g.Clearance.permission() == Anyone {
		return fault.Errorf(fault.Invalid,
			"the clearance is %q: expected ValidUser, Operator, ClusterAdmin or ClusterNode", g.Clearance)
	}
	seen := map[string]bool{}
	for name, level := range g.Databases {
		switch err := state.ValidateName(name); {
		case err != nil:
			return fault.Errorf(fault.Invalid, "%v", err)
		case level.permission() == AnyUser:
			return fault.Errorf(fault.Invalid, "the access to database %q is %q: expected Read, ReadWrite or Admin",
				name, level)
		case seen[state.Key(name)]:
			return fault.Errorf(fault.Invalid, "database %q is listed twice", name)
		}
		seen[state.Key(name)] = true
	}
	return nil
}
