package objstore

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// inProgressSuffix marks a file that is still being written to a local folder or an SFTP server.
const inProgressSuffix = ".in-progress"

// TemporaryName returns a name for a file that is being written. The name includes the time,
// because Target.Sweep deletes such files by age and not every file system reports the age of a
// file.
func TemporaryName(now time.Time) string {
	return fmt.Sprintf("rookery-%d-%s%s", now.Unix(), rand.Text()[:12], inProgressSuffix)
}

// IsTemporary reports whether name is a temporary file, which List hides.
func IsTemporary(name string) bool { return strings.HasSuffix(name, inProgressSuffix) }

// IsAbandoned reports whether the last element of name is a TemporaryName from before the given
// time.
func IsAbandoned(name string, before time.Time) bool {
	rest, hasPrefix := strings.CutPrefix(name[strings.LastIndexByte(name, '/')+1:], "rookery-")
	digits, _, _ := strings.Cut(rest, "-")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	return hasPrefix && err == nil && IsTemporary(name) && seconds < before.Unix()
}
