package config_test

import (
	"os"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/config"
)

func TestFailOnHints_DatabaseOverridesServer(t *testing.T) {
	c, _, err := config.Parse([]string{"--Query.FailOnHints=openrange"}, nil, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	f := func(text string, isValid bool, want ...string) {
		t.Helper()
		overrides := map[string]string{"query.failonhints": text}
		db, err := c.ForDatabase(overrides)
		got := c.Queries.FailOnHintsFor(overrides)
		if (err == nil) != isValid || !slices.Equal(got, want) || !slices.Equal(db.Queries.FailOnHints, want) {
			t.Errorf("%q: got %q and %q (%v), want %q", text, got, db.Queries.FailOnHints, err, want)
		}
	}
	f("", true, "OpenRange")
	f("False", true)
	f("true", true, schema.HintKinds()...)
	f("ambiguousname, MissingField", true, "AmbiguousName", "MissingField")
	f("MissingField;OpenRange", true, "MissingField", "OpenRange")
	f("MissingField,Open", false, "OpenRange")
	f(",", false, "OpenRange")
}
