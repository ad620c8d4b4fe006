package native

import (
	"slices"
)

// patchState is what a compiler needs only for patches.
type patchState struct {
	isPatch bool
	params  []string
	// paths holds the uses of `this` that name a field, as this.a.b does, and otherUses counts the rest.
	paths     [][]string
	otherUses int
}

// CompilePatch is like CompileBody for a program that may change `this`. Each name in params is a field of
// args that the source abbreviates as $name.
func CompilePatch(source string, params []string) *Program {
	c := &compiler{isPatch: true, params: params}
	p := c.compileBody(source)
	if p != nil && c.otherUses == 0 {
		slices.SortFunc(c.paths, slices.Compare)
		p.paths = slices.CompactFunc(c.paths, slices.Equal)
	}
	return p
}

// Paths returns the paths of all fields that a patch reads or assigns. It returns nil if p is nil, or does
// anything else with `this`. The caller must not modify the result.
func (p *Program) Paths() [][]string {
	if p == nil {
		return nil
	}
	return p.paths
}

// recordPath records the path that the next tokens spell, if they start at `this` and do not end in a call.
func (c *compiler) recordPath() {
	var path []string
	i := 1
	for ; c.isPatch && c.peekAt(i).Is("."); i += 2 {
		path = append(path, c.peekAt(i+1).Text)
	}
	if path == nil || c.peekAt(i).Is("(") {
		return
	}
	s, root := c.scope, c.peek().Text
	c.unresolved = append(c.unresolved, func() {
		if v := s.lookup(root); root == "this" || v != nil && v.isThis {
			c.paths = append(c.paths, path)
			c.otherUses--
		}
	})
}

// parameter returns the value of $name, which is an error if args lacks the field.
func (c *compiler) parameter(name string) expression {
	c.requireGlobal(name)
	require(!IsInherited(name[1:]))
	return func(m *Machine) Value {
		v := m.property(m.arguments[0], name[1:])
		require(m.arguments[0].Kind == Object && v.Kind != Undefined)
		return v
	}
}
