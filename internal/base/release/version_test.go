package release

import (
	"runtime/debug"
	"testing"
)

// The table maps stamps to versions. Most stamps consist of timeAndHash and the output of git
// describe. The one that begins with "$Format" is like the placeholder that archive.txt contains in
// a checkout.
func TestFromStamp_MatchesGoModuleVersions(t *testing.T) {
	const timeAndHash, revision = "1769860800,83ada59b1c2d00112233445566778899aabbccdd,", "20260131120000-83ada59b1c2d"
	for stamp, want := range map[string]string{
		timeAndHash + "\n":                     "v0.0.0-" + revision,
		timeAndHash + ",dirty":                 "v0.0.0-" + revision + "+dirty",
		timeAndHash + "v1.2.3":                 "v1.2.3",
		timeAndHash + "v1.2.3,dirty":           "v1.2.3+dirty",
		timeAndHash + "v1.2.9-14-g83ada59":     "v1.2.10-0." + revision,
		timeAndHash + "v1.2.3-rc.1":            "v1.2.3-rc.1",
		timeAndHash + "v1.2.3-rc.1-2-g83ada59": "v1.2.3-rc.1.0." + revision,
		timeAndHash + "v7":                     "v0.0.0-" + revision,
		// an older git leaves the placeholder for git describe unexpanded
		timeAndHash + "%(describe)":               "v0.0.0-" + revision,
		timeAndHash + "%(describe:tags,match=v*)": "v0.0.0-" + revision,
		"$Format:%ct,%H,%(describe:tags=1)$ ":     "",
		"":                                        "",
	} {
		if got := fromStamp(stamp); got != want {
			t.Errorf("fromStamp(%q) = %q, want %q", stamp, got, want)
		}
	}
}

func TestFromBuildInfo_FindsModule(t *testing.T) {
	check := func(want string, main debug.Module, deps ...*debug.Module) {
		t.Helper()
		if got := fromBuildInfo(&debug.BuildInfo{Main: main, Deps: deps}); got != want {
			t.Errorf("fromBuildInfo = %q, want %q", got, want)
		}
	}
	embeddingProgram := debug.Module{Path: "example.com/shop", Version: "v9.0.0"}
	check("v1.2.3", debug.Module{Path: module, Version: "v1.2.3"})
	check("", debug.Module{Path: module, Version: "(devel)"})
	check("v1.2.3", embeddingProgram, &debug.Module{Path: module, Version: "v1.2.3"})
	check("v1.2.4", embeddingProgram, &debug.Module{Path: module, Version: "v1.2.3", Replace: &debug.Module{Path: "example.com/fork", Version: "v1.2.4"}})
	check("", embeddingProgram, &debug.Module{Path: module, Version: "v1.2.3", Replace: &debug.Module{Path: "../rookery", Version: "(devel)"}})
	check("", embeddingProgram)
}
