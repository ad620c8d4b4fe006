package access_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/server/access"
)

func user(levels map[string]access.Level) access.Grant {
	return access.Grant{Clearance: access.ValidUser, Databases: levels}
}

func TestMay(t *testing.T) {
	f := func(g access.Grant, highest access.Permission) {
		t.Helper()
		for p := range access.AdminCluster + 1 {
			if got, want := g.May(p, "shop"), p != 0 && p <= highest; got != want {
				t.Errorf("%v.May(%q) = %t, want %t", g, p, got, want)
			}
		}
	}
	f(access.Grant{}, access.Anyone)
	f(access.Grant{Clearance: "Root", Databases: map[string]access.Level{"shop": access.Admin}}, access.Anyone)
	f(user(map[string]access.Level{"other": access.Admin}), access.AnyUser)
	f(user(map[string]access.Level{"Shop": access.Read}), access.ReadDatabase)
	f(user(map[string]access.Level{"shop": access.ReadWrite}), access.WriteDatabase)
	f(user(map[string]access.Level{"SHOP": access.Admin}), access.AdminDatabase)
	f(access.Grant{Clearance: access.Operator}, access.Operate)
	f(access.Grant{Clearance: access.ClusterAdmin}, access.AdminCluster)
}

func TestMayManage_RejectsHigherClearance(t *testing.T) {
	ranks := []access.Grant{user(nil), {Clearance: access.Operator}, {Clearance: access.ClusterNode}}
	for i, g := range ranks {
		for j, other := range ranks {
			if got, want := g.MayManage(other), i > 0 && j <= i; got != want {
				t.Errorf("%v.MayManage(%v) = %t, want %t", g, other, got, want)
			}
		}
	}
}

func TestValidate(t *testing.T) {
	for _, g := range []access.Grant{
		{},
		user(map[string]access.Level{"shop": "Write"}), user(map[string]access.Level{"": access.Read}),
		user(map[string]access.Level{"shop": access.Read, "Shop": access.Admin}),
	} {
		if g.Validate() == nil {
			t.Errorf("%v.Validate() = nil, want an error", g)
		}
	}
	if err := user(map[string]access.Level{"shop": access.Read}).Validate(); err != nil {
		t.Error(err)
	}
}
