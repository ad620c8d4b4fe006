package target

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// inProgress ends the name of a file in a folder or on an SFTP server while it is written.
const inProgress = ".in-progress"

// TemporaryName returns a name for a file that is being written. It holds the time, since not every file system tells the age of a file.
func TemporaryName(now time.Time) string {
	return fmt.Sprintf("rookery-%d-%s%s", now.Unix(), rand.Text()[:12], inProgress)
}

// IsTemporary says whether List hides a file.
func IsTemporary(name string) bool { return strings.HasSuffix(name, inProgress) }

// IsAbandoned says whether the last part of name is a TemporaryName from before the given time.
func IsAbandoned(name string, before time.Time) bool {
	rest, ours := strings.CutPrefix(name[strings.LastIndexByte(name, '/')+1:], "rookery-")
	digits, _, _ := strings.Cut(rest, "-")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	return ours && err == nil && IsTemporary(name) && seconds < before.Unix()
}
