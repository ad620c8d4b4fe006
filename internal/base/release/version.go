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

// Unknown is the version of sources that have neither a repository, nor a module version, nor the stamp of an archive.
const Unknown = "dev"

// stamped is set by the Makefile, which turns Go's own stamp off. It has the form of archived, and ",dirty" may follow.
var stamped string

// archived is "commit time,hash,output of git describe" in a source archive, and a placeholder in a checkout.
//
//go:embed archive.txt
var archived string

// Version returns the version of Rookery in this program, which may be one that embeds it.
func Version() string {
	info, _ := debug.ReadBuildInfo()
	// An archive comes before Go's stamp, which is that of whatever repository the archive was unpacked in.
	return cmp.Or(ofCommit(stamped), ofCommit(archived), ofBuild(info), Unknown)
}

// ofBuild returns the version that the go command has recorded, or "". info may be nil.
func ofBuild(info *debug.BuildInfo) string {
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
	commitForm = regexp.MustCompile(`^(\d+),([0-9a-f]{12})[0-9a-f]*,(.*?)(,dirty)?$`)
	// describedForm has the groups: major and minor, patch, pre-release, commits since the tag.
	describedForm = regexp.MustCompile(`^(v\d+\.\d+\.)(\d+)(-[0-9A-Za-z.-]+?)??(-\d+-g[0-9a-f]+)?$`)
)

// ofCommit returns the version of a stamp, or "" if it is none. The rules are those of https://go.dev/ref/mod#pseudo-versions.
func ofCommit(stamp string) string {
	commit := commitForm.FindStringSubmatch(strings.TrimSpace(stamp))
	if commit == nil {
		return ""
	}
	seconds, _ := strconv.ParseInt(commit[1], 10, 64) // only digits
	place := time.Unix(seconds, 0).UTC().Format("20060102150405") + "-" + commit[2]
	dirty := strings.Replace(commit[4], ",", "+", 1)
	switch tag := describedForm.FindStringSubmatch(commit[3]); {
	case tag == nil:
		return "v0.0.0-" + place + dirty
	case tag[4] == "":
		return tag[0] + dirty
	case tag[3] != "":
		return tag[1] + tag[2] + tag[3] + ".0." + place + dirty
	default:
		patch, _ := strconv.Atoi(tag[2])
		return fmt.Sprintf("%s%d-0.%s%s", tag[1], patch+1, place, dirty)
	}
}
