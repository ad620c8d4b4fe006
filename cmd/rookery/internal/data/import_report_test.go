package data

import (
	"testing"
)

func TestAppendFlagHints_AppendsOnlyTheMatchingFlag(t *testing.T) {
	for message, flags := range map[string]string{
		"set the null marker":         "--null",
		"rename the columns":          "--rename HEADER=NAME",
		`set the origin to "mongodb"`: "--from",
	} {
		if got, want := appendFlagHints(message), message+" ["+flags+"]"; got != want {
			t.Errorf("appendFlagHints() = %q, want %q", got, want)
		}
	}
}
