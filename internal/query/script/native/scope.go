package native

import "slices"

// A scope holds the variables of a function or a block.
type scope struct {
	parent     *scope
	isFunction bool
	variables  []*variable
}

type variable struct {
	keyword, name string
	slot          int
	initial       Value     // at the start of the scope
	function      *function // set if the variable names a function
	isThis        bool      // it is a constant with the value of `this`
}

func (s *scope) enter(m *Machine) {
	for _, v := range s.variables {
		m.slots[v.slot] = v.initial
	}
}

func (s *scope) own(name string) *variable {
	for _, v := range s.variables {
		if v.name == name {
			return v
		}
	}
	return nil
}

// lookup returns nil for a global name.
func (s *scope) lookup(name string) (v *variable) {
	for ; s != nil && v == nil; s = s.parent {
		v = s.own(name)
	}
	return v
}

func (v *variable) load(m *Machine) Value {
	require(m.slots[v.slot].Kind != uninitialized)
	return m.slots[v.slot]
}

func (v *variable) loadFunction(m *Machine) *function {
	v.load(m)
	return v.function
}

func (c *compiler) openScope() *scope {
	c.scope = &scope{parent: c.scope}
	return c.scope
}

func (c *compiler) closeScope() { c.scope = c.scope.parent }

func (c *compiler) newSlot() int {
	c.slots++
	return c.slots - 1
}

// declare adds a variable. keyword is var, let, const or function.
func (c *compiler) declare(keyword, name string) *variable {
	s := c.scope
	for keyword == "var" && !s.isFunction {
		s = s.parent
	}
	if v := s.own(name); v != nil {
		require(keyword == "var" && v.keyword == "var")
		return v
	}
	v := &variable{keyword: keyword, name: name, slot: c.newSlot()}
	if keyword == "let" || keyword == "const" {
		v.initial.Kind = uninitialized
	}
	s.variables = append(s.variables, v)
	return v
}

// reference returns a variable that is filled in at the end of the compilation, which fails unless it is suitable.
func (c *compiler) reference(name string, isSuitable func(*variable) bool) *variable {
	s, result := c.scope, new(variable)
	c.unresolved = append(c.unresolved, func() {
		v := s.lookup(name)
		require(v != nil && isSuitable(v))
		*result = *v
		if v.isThis {
			c.otherUses++
		}
	})
	return result
}

func (v *variable) isValue() bool    { return v.function == nil }
func (v *variable) isFunction() bool { return v.function != nil }
func (v *variable) isMutable() bool  { return v.keyword == "var" || v.keyword == "let" }

// requireGlobal makes the compilation fail if a variable hides a global name.
func (c *compiler) requireGlobal(name string) {
	s := c.scope
	c.uses(General)
	if !slices.Contains(c.globals, name) {
		c.globals = append(c.globals, name)
	}
	c.unresolved = append(c.unresolved, func() { require(s.lookup(name) == nil) })
}
