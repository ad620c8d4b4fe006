package release

import (
	"cmp"
	_ "embed" // for archive.txt
	"fmt"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"time"
)

const module = "github.com/rookerydb/rookery"

// Unknown is the version of a build for which neither the Makefile, a source archive nor the go
// command has recorded a commit or a version.
const Unknown = "dev"

// stamped is the stamp that the Makefile sets through the linker; the Makefile disables Go's own
// VCS information. A stamp is a string that identifies the commit of a build, and has the format
// "commit time,hash,output of git describe". The Makefile's stamp may also end with ",dirty".
var stamped string

// archived is "commit time,hash,output of git describe" in a source archive, and a placeholder in a
// checkout.
//
//go:embed archive.txt
var archived string

// Version returns the version of Rookery in this program, which may be a program that embeds
// Rookery.
func Version() string {
	info, _ := debug.ReadBuildInfo()
	// "git archive" replaces the placeholder in archive.txt with a stamp. That stamp takes
	// precedence over the go command's information, which describes whatever repository the archive
	// was unpacked in.
	return cmp.Or(fromStamp(stamped), fromStamp(archived), fromBuildInfo(info), Unknown)
}

// fromBuildInfo returns the version that the go command recorded for Rookery's module, or for its
// replacement if it has one. It returns "" if there is none, which the go command records as
// "(devel)". info may be nil.
func fromBuildInfo(info *debug.BuildInfo) string {
	if info == nil {
		return ""
	}
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path != module {
			continue
		}
		if v := cmp.Or(m.Replace, m).Version; v != "(devel)" {
			return v
		}
	}
	return ""
}

var (
	// stampPattern matches a stamp. Its groups are the commit time in Unix seconds, the first 12
	// digits of the hash, the output of git describe, and ",dirty" if present.
	stampPattern = regexp.MustCompile(`^(\d+),([0-9a-f]{12})[0-9a-f]*,(.*?)(,dirty)?$`)
	// describePattern matches the output of git describe. For "v1.2.3-rc.1-2-g83ada59", its groups
	// are the major and minor version ("v1.2."), the patch version ("3"), the pre-release
	// ("-rc.1"), and the commits since the tag ("-2-g83ada59").
	describePattern = regexp.MustCompile(`^(v\d+\.\d+\.)(\d+)(-[0-9A-Za-z.-]+?)??(-\d+-g[0-9a-f]+)?$`)
)

// fromStamp returns the version for a stamp, or "" if the stamp is malformed. It follows
// https://go.dev/ref/mod#pseudo-versions. In the order of the cases below, the version is:
//
//	v0.0.0-time-hash         if there is no version tag
//	the tag itself           at a tagged commit
//	v1.2.3-rc.1.0.time-hash  after the pre-release tag v1.2.3-rc.1
//	v1.2.4-0.time-hash       after the release tag v1.2.3
func fromStamp(stamp string) string {
	commit := stampPattern.FindStringSubmatch(strings.TrimSpace(stamp))
	if commit == nil {
		return ""
	}
	seconds, _ := strconv.ParseInt(commit[1], 10, 64) // the pattern matches only digits
	revision := time.Unix(seconds, 0).UTC().Format("20060102150405") + "-" + commit[2]
	dirty := strings.Replace(commit[4], ",", "+", 1)
	switch tag := describePattern.FindStringSubmatch(commit[3]); {
	case tag == nil:
		return "v0.0.0-" + revision + dirty
	case tag[4] == "":
		return tag[0] + dirty
	case tag[3] != "":
		return tag[1] + tag[2] + tag[3] + ".0." + revision + dirty
	default:
		patch, _ := strconv.Atoi(tag[2])
		return fmt.Sprintf("%s%d-0.%s%s", tag[1], patch+1, revision, dirty)
	}
}
