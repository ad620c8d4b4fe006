package apitest

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// Main runs the tests of a package and returns the exit code. If all tests ran, it also fails if
// any of the given routes never returned a successful response, unless exempt lists that route as
// "METHOD path".
func Main(m *testing.M, routes []web.Route, exempt ...string) int {
	code := m.Run()
	if code != 0 || !ranAllTests() {
		return code
	}
	c, err := sharedContract()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	for _, rt := range routes {
		pattern := rt.Method + " " + rt.Path
		if !c.succeeded[pattern] && !slices.Contains(exempt, pattern) {
			fmt.Fprintf(os.Stderr, "no test of this package gets a successful response from %s: add one\n", pattern)
			code = 1
		}
	}
	return code
}

func ranAllTests() bool {
	for _, name := range []string{"test.run", "test.skip", "test.fuzz", "test.list"} {
		if flag.Lookup(name).Value.String() != "" {
			return false
		}
	}
	return !testing.Short()
}
