// Command record records the behavior of this checkout, for later releases to be compared with:
//
//	go run ./test/released/record [-release | -backups] NAME
//
// Run it in the root of the checkout. Without a flag, it records at most 500 KB of data in the
// current formats, which takes seconds. With -release, it records everything that a release must
// keep; that takes a few minutes, and needs sh and curl. With -backups, it records small backups of
// each kind. It runs the binary in ROOKERY_BIN if that variable is set, and otherwise builds one.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/rookerydb/rookery/test/released"
)

func main() {
	var err error
	binary := os.Getenv("ROOKERY_BIN")
	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "-backups":
		err = released.RecordBackups(".", args[1], binary, os.Stdout)
	case len(args) == 2 && args[0] == "-release":
		err = released.RecordRelease(".", args[1], binary, os.Stdout)
	case len(args) == 1 && !strings.HasPrefix(args[0], "-"):
		err = released.Record(".", args[0], binary, os.Stdout)
	default:
		fmt.Fprintln(os.Stderr, "usage: go run ./test/released/record [-release | -backups] NAME")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
