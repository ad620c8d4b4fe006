package access_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/server/security/access"
)

func userGrant(levels map[string]access.Level) access.Grant {
	return access.Grant{Clearance: access.ValidUser, Databases: levels}
}

// Each grant is checked against the database "shop". "Root" is an unknown clearance, for which the
// access levels are ignored.
func TestMay_GrantsUpToHighestPermission(t *testing.T) {
	wantHighestPermission := func(g access.Grant, highest access.Permission) {
		t.Helper()
		for p := range access.AdminCluster + 1 {
			if got, want := g.May(p, "shop"), p != 0 && p <= highest; got != want {
				t.Errorf("%v.May(%q) = %t, want %t", g, p, got, want)
			}
		}
	}
	wantHighestPermission(access.Grant{}, access.Anyone)
	wantHighestPermission(access.Grant{Clearance: "Root", Databases: map[string]access.Level{"shop": access.Admin}}, access.Anyone)
	wantHighestPermission(userGrant(map[string]access.Level{"other": access.Admin}), access.AnyUser)
	wantHighestPermission(userGrant(map[string]access.Level{"Shop": access.Read}), access.ReadDatabase)
	wantHighestPermission(userGrant(map[string]access.Level{"shop": access.ReadWrite}), access.WriteDatabase)
	wantHighestPermission(userGrant(map[string]access.Level{"SHOP": access.Admin}), access.AdminDatabase)
	wantHighestPermission(access.Grant{Clearance: access.Operator}, access.Operate)
	wantHighestPermission(access.Grant{Clearance: access.ClusterAdmin}, access.AdminCluster)
}

// A ValidUser, the first grant in the list, may manage no credential. Each other grant may manage
// the grants up to its own position.
func TestMayManage_RejectsHigherClearance(t *testing.T) {
	ascendingGrants := []access.Grant{userGrant(nil), {Clearance: access.Operator}, {Clearance: access.ClusterNode}}
	for i, g := range ascendingGrants {
		for j, other := range ascendingGrants {
			if got, want := g.MayManage(other), i > 0 && j <= i; got != want {
				t.Errorf("%v.MayManage(%v) = %t, want %t", g, other, got, want)
			}
		}
	}
}

// The invalid grants have, in order: no clearance, an unknown access level, an empty database name,
// and two names that differ only in case.
func TestValidate_RejectsInvalidGrants(t *testing.T) {
	for _, g := range []access.Grant{
		{},
		userGrant(map[string]access.Level{"shop": "Write"}), userGrant(map[string]access.Level{"": access.Read}),
		userGrant(map[string]access.Level{"shop": access.Read, "Shop": access.Admin}),
	} {
		if g.Validate() == nil {
			t.Errorf("%v.Validate() = nil, want an error", g)
		}
	}
	if err := userGrant(map[string]access.Level{"shop": access.Read}).Validate(); err != nil {
		t.Error(err)
	}
}
