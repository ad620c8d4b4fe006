package released

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// smallRecordingBytesMax limits a recording between releases, because every recording stays in the
// repository.
const smallRecordingBytesMax = 500_000

// profile determines how much data a recording has.
type profile struct {
	// The databases of data.txt go into the directory "stopped", unless they are omitted or go into
	// the directory "killed".
	omitted, killed []string
	// busy names the databases that writeKilled creates, and writes to until the kill.
	busy             []string
	writesBeforeKill int64 // acknowledged writes to each busy database
	largeListItems   int
	smallOrders      int // in the database Small
	answersFile      string
}

var releaseProfile = profile{
	busy:             []string{"Killed", "KilledSecret"},
	writesBeforeKill: 300,
	largeListItems:   40000,
	smallOrders:      400,
	answersFile:      "answers.ndjson",
}

// smallProfile has every feature, but no sample data. Encrypted pages do not compress, and those of
// the database Secret would take 400 KB. Its server is therefore killed before it flushes them: the
// journal is compressed before it is encrypted.
var smallProfile = profile{
	omitted:          []string{"Sample"},
	killed:           []string{"Secret"},
	busy:             []string{"Killed"},
	writesBeforeKill: 5,
	largeListItems:   300,
	smallOrders:      10,
	answersFile:      "answers.ndjson.gz",
}

// content is what one data directory is made of.
type content struct {
	databases []string
	requests  []string // each of the form "METHOD PATH BODY"
}

// split distributes the requests of data.txt over the two data directories. A request belongs to
// the database that was created last.
func (p profile) split(requests []string) (stopped, killed content) {
	var omitted content
	current := &stopped
	for _, request := range requests {
		if rest, ok := strings.CutPrefix(request, "PUT /admin/databases?name="); ok {
			database, _, _ := strings.Cut(rest, " ")
			switch {
			case slices.Contains(p.omitted, database):
				current = &omitted
			case slices.Contains(p.killed, database):
				current = &killed
			default:
				current = &stopped
			}
			current.databases = append(current.databases, database)
		}
		current.requests = append(current.requests, request)
	}
	return stopped, killed
}

// checkSmall returns an error if the files below folder exceed smallRecordingBytesMax.
func checkSmall(folder string) error {
	var totalBytes int64
	err := filepath.Walk(folder, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			totalBytes += info.Size()
		}
		return err
	})
	if err == nil && totalBytes > smallRecordingBytesMax {
		return fmt.Errorf("%s has %d bytes, but a recording between releases may have at most %d",
			folder, totalBytes, smallRecordingBytesMax)
	}
	return err
}
