// Command record records the behavior of this checkout, for later releases to be compared with:
//
//	go run ./test/released/record NAME
//
// Run it in the root of the checkout. It takes a few minutes, and needs sh and curl. With -backups,
// it records small backups of each kind instead. The binary in ROOKERY_BIN makes those backups if
// that variable is set.
package main

import (
	"fmt"
	"os"

	"github.com/rookerydb/rookery/test/released"
)

func main() {
	var err error
	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "-backups":
		err = released.RecordBackups(".", args[1], os.Getenv("ROOKERY_BIN"), os.Stdout)
	case len(args) == 1 && args[0] != "-backups":
		err = released.Record(".", args[0], os.Stdout)
	default:
		fmt.Fprintln(os.Stderr, "usage: go run ./test/released/record [-backups] NAME\n\nNAME is that of the release, or of its commit.")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
