package config

import (
	"maps"
	"slices"
	"testing"
)

func TestTable_EveryKeyHasAValidClass(t *testing.T) {
	for _, s := range settings() {
		switch {
		case s.class() == 0:
			t.Errorf("%s has no class: add IfMisconfigured: Local, Loud or Silent to its row (timeouts and limits are Silent)", s.Key)
		case s.class() == Silent && !slices.Contains([]Type{Int, Bool, Choice}, s.Type):
			t.Errorf("%s is Silent but has a text type: its value is sent to other nodes, and could hold a secret", s.Key)
		case s.mustMatchOnJoin && s.class() != Silent:
			t.Errorf("%s has mustMatchOnJoin but is not Silent: only Silent settings are compared", s.Key)
		}
	}
}

// The first two arguments are default values in unusual spellings, and the other two set settings
// that are not compared. The result must therefore equal the result for the defaults.
func TestComparedSettings_NormalizesValues(t *testing.T) {
	c, _, err := Parse([]string{"--cluster.operationtimeoutinsec=+015", "--Security.Production=FALSE", "--DataDir=elsewhere", "--License=secret"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, mustMatchOnJoin := c.ComparedSettings()
	want, _ := Defaults().ComparedSettings()
	if !maps.Equal(got, want) || got["Cluster.OperationTimeoutInSec"] != "15" {
		t.Errorf("ComparedSettings() = %v, want %v", got, want)
	}
	if !slices.Contains(mustMatchOnJoin, "Cluster.ElectionTimeoutInMs") {
		t.Errorf("mustMatchOnJoin = %v, want it to contain Cluster.ElectionTimeoutInMs", mustMatchOnJoin)
	}
}
