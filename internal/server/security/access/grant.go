package access

import (
	"maps"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Permission is the access that a route or a stream requires of its caller. The zero value is never
// granted.
type Permission uint8

// The permissions, in ascending order. Each includes the ones before it.
const (
	Anyone        Permission = iota + 1 // all callers, even without credentials
	AnyUser                             // any valid credential
	ReadDatabase                        // read the database named in the request
	WriteDatabase                       // change that database's documents
	AdminDatabase                       // change that database's settings
	Operate                             // create, change and delete databases; view the node's state
	AdminCluster                        // change the cluster's members and keys
)

// String returns the name of the permission as shown in the list of routes.
func (p Permission) String() string {
	return [...]string{
		"undeclared", "anyone", "valid user", "database read", "database write", "database admin", "operator", "cluster admin",
	}[p]
}

// Clearance is a caller's cluster-wide role. The values are the names that clients use in the HTTP
// API.
type Clearance string

// The clearances. Unauthenticated has only the permission Anyone. A ValidUser has access to the
// databases that Grant.Databases lists. An Operator has the permission Operate, which includes full
// access to all databases. ClusterAdmin and ClusterNode both have all permissions.
const (
	Unauthenticated Clearance = "UnauthenticatedClients"
	ValidUser       Clearance = "ValidUser"
	Operator        Clearance = "Operator"
	ClusterAdmin    Clearance = "ClusterAdmin"
	ClusterNode     Clearance = "ClusterNode"
)

// permission returns the highest permission that c grants without any per-database access.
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

// Level is a user's access level for one database. The values are the names that clients use in the
// HTTP API.
type Level string

// The levels.
const (
	Read      Level = "Read"
	ReadWrite Level = "ReadWrite"
	Admin     Level = "Admin"
)

// permission returns the highest permission that l grants on its database. An unknown level grants
// only AnyUser.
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

// Grant describes what a credential may do. The zero value has only the permission Anyone.
type Grant struct {
	Clearance Clearance
	// access levels of a ValidUser, by case-insensitive database name
	Databases map[string]Level `json:",omitempty"`
}

// May reports whether g grants the permission p. The database argument is the database named in the
// request, if any.
func (g Grant) May(p Permission, database string) bool {
	if p == 0 {
		return false
	}
	return p <= g.Clearance.permission() || g.Clearance == ValidUser && p <= g.Level(database).permission()
}

// Level returns g's access level for a database, or "" if Databases has no entry for it.
func (g Grant) Level(database string) Level {
	if level, ok := g.Databases[database]; ok {
		return level
	}
	key := state.Key(database) // compare names as the cluster does, by state.Key
	for name, level := range g.Databases {
		if state.Key(name) == key {
			return level
		}
	}
	return ""
}

// Add extends g by the permissions of other. g must not share its map.
func (g *Grant) Add(other Grant) {
	if other.Clearance.permission() > g.Clearance.permission() {
		g.Clearance = other.Clearance
	}
	if g.Clearance != ValidUser {
		g.Databases = nil
		return
	}
	if g.Databases == nil {
		g.Databases = map[string]Level{}
	}
	for name, level := range other.Databases {
		if old := g.Level(name); level.permission() > old.permission() {
			if old != "" {
				maps.DeleteFunc(g.Databases, func(spelling string, _ Level) bool { return state.Key(spelling) == state.Key(name) })
			}
			g.Databases[name] = level
		}
	}
}

// MayManage reports whether g may create, change or delete a credential with the target grant. That
// requires at least Operate, and a clearance no lower than target.Clearance, which prevents
// privilege escalation.
func (g Grant) MayManage(target Grant) bool {
	return g.May(max(Operate, target.Clearance.permission()), "")
}

// Validate returns a fault.Invalid error if the clearance of g is Unauthenticated or unknown, or if
// g has an invalid or duplicate database name, or an unknown access level.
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
