package patch

import (
	"regexp"
	"strings"
)

// clientArgument precedes the number of an argument in the assignments that RavenDB's clients generate.
const clientArgument = " = args.val_"

var clientAssignment = regexp.MustCompile(`(?m)^(this\.[\pL\d_$.]+) = args\.(val_\d+);?$`)

// source returns the script to run. The Node.js client omits an argument that is undefined, which is
// how its users remove a field. Such an assignment becomes a delete, because it is not a misspelling.
func (c *Change) source() string {
	if !c.lacksClientArgument() {
		return c.Script
	}
	return clientAssignment.ReplaceAllStringFunc(c.Script, func(line string) string {
		parts := clientAssignment.FindStringSubmatch(line)
		if c.hasArgument(parts[2]) {
			return line
		}
		return "delete " + parts[1] + ";"
	})
}

// lacksClientArgument is a fast test for whether source has anything to replace.
func (c *Change) lacksClientArgument() bool {
	for rest := c.Script; ; {
		i := strings.Index(rest, clientArgument)
		if i < 0 {
			return false
		}
		after := strings.TrimLeft(rest[i+len(clientArgument):], "0123456789")
		if !c.hasArgument(rest[i+len(" = args.") : len(rest)-len(after)]) {
			return true
		}
		rest = after
	}
}

func (c *Change) hasArgument(name string) (ok bool) {
	if c.Args != nil {
		_, ok = c.Args.Root().Field(name)
	}
	return ok
}
