package validation

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/base/ecmaregexp"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// A checker applies a schema to one document.
//
// The first pass, test, only decides, and leaves a subschema at its first failure. It remembers the
// result of each shared node that would take memoStepsMin steps to compute again. Every repetition is
// therefore cheap, the time is proportional to the product of the sizes of document and schema, and the
// memo has at most one entry for memoStepsMin steps. Only for an invalid document, a second pass,
// explain, follows the failures and collects violations.
type checker struct {
	budget
	root    jsondoc.Value
	matcher ecmaregexp.Matcher
	decoded []byte // the buffer of text

	scope     *scope
	rootScope scope
	active    []application // the shared nodes that are being applied, outermost first
	cycles    int           // how often a reference has led back to an active application
	depth     int
	deepest   int

	memo      map[application]result
	memoSteps int64 // the steps that the memo saves

	usesRE2      bool // patterns have the meaning that they have in RE2
	dependsOnRE2 bool // usesRE2 may change the result

	explained  map[application]bool // nil in the first pass
	violations []Violation
}

// An application has everything on which the result of a node depends, apart from cycles.
type application struct {
	node          *node
	scope         *scope
	offset        int // of the value in the document's text
	tracksEntries bool
}

type result struct {
	isValid   bool
	evaluated entrySet
}

// An entrySet has a bit for each entry of an array or object. It is nil unless an enclosing schema
// has unevaluatedItems or unevaluatedProperties.
type entrySet []uint64

func (s entrySet) add(i int) {
	if s != nil {
		s[i/64] |= 1 << (i % 64)
	}
}

func (s entrySet) has(i int) bool { return s[i/64]&(1<<(i%64)) != 0 }

// A scope maps each dynamic anchor to its outermost definition among the nodes being applied.
type scope struct {
	targets map[string]*node
	next    map[*namedNode]*scope // by the first anchor of the entered node
}

func newChecker(ctx context.Context, doc jsondoc.Doc) *checker {
	size := int64(len(doc))
	c := &checker{
		budget: newBudget(ctx, stepsBase+stepsPerByte*size, checkBytesBase+checkBytesPerByte*size),
		root:   doc.Root(),
	}
	c.scope = &c.rootScope
	c.matcher = ecmaregexp.NewMatcher(&c.budget)
	return c
}

// accepts reports whether the document is valid. Schemas that were saved when patterns followed RE2 must
// not start to reject documents, so it is enough to be valid with that meaning.
func (c *checker) accepts(root *node) bool {
	isValid := c.test(root, c.root, nil)
	if !isValid && c.dependsOnRE2 {
		memo := c.memo
		c.usesRE2, c.memo = true, nil
		isValid = c.test(root, c.root, nil)
		c.usesRE2, c.memo = false, memo
	}
	return isValid
}

// test reports whether v satisfies n. If so, it adds the entries that n has evaluated to evaluated.
// The result means nothing once c.err is set.
func (c *checker) test(n *node, v jsondoc.Value, evaluated entrySet) bool {
	if !c.visit(v) {
		return false
	}
	var r result
	if n.isShared || c.explained != nil { // The second pass tests each node again for its ancestors.
		r = c.evaluateOnce(application{n, c.scope, offsetOf(v), evaluated != nil}, v)
	} else {
		e := evaluation{n: n, v: v, tracksEntries: evaluated != nil}
		r = c.evaluate(&e)
	}
	if r.isValid && c.Spend(len(evaluated)/16) {
		for i := range evaluated {
			evaluated[i] |= r.evaluated[i]
		}
	}
	return r.isValid
}

func (c *checker) evaluateOnce(a application, v jsondoc.Value) result {
	if c.isActive(a) {
		c.cycles++
		return result{}
	}
	if r, ok := c.memo[a]; ok {
		return r
	}
	start, cycles := c.steps-c.memoSteps, c.cycles
	r := c.evaluate(&evaluation{n: a.node, v: v, tracksEntries: a.tracksEntries})
	cost := c.steps - c.memoSteps - start
	// The result within a cycle depends on where the cycle was entered.
	if cost >= memoStepsMin && c.cycles == cycles && c.Reserve(memoEntryBytes+8*int64(len(r.evaluated))) {
		if c.memo == nil {
			c.memo = map[application]result{}
		}
		c.memo[a] = r
		c.memoSteps += cost
	}
	return r
}

func (c *checker) isActive(a application) bool {
	for i := len(c.active) - 1; i >= 0 && c.active[i].offset == a.offset && c.Spend(1); i-- {
		if c.active[i].node == a.node {
			return true
		}
	}
	return false
}

// explain collects the violations of n, which v does not satisfy.
func (c *checker) explain(n *node, v jsondoc.Value) {
	a := application{node: n, scope: c.scope, offset: offsetOf(v)}
	switch {
	case c.isActive(a):
		c.report(v, "$ref", cycleRule)
	case c.wantsViolations() && !c.explained[a] && c.Reserve(memoEntryBytes):
		c.explained[a] = true
		c.evaluate(&evaluation{n: n, v: v, explains: true})
	}
}

func (c *checker) wantsViolations() bool { return c.err == nil && len(c.violations) <= violationsMax }

// evaluate runs e with its memory and in its scope.
func (c *checker) evaluate(e *evaluation) result {
	if c.depth == c.deepest {
		if c.deepest++; c.deepest > depthMax {
			c.exceed(depthMax, "nested subschemas")
		}
		c.Reserve(stackBytes)
	}
	if (e.tracksEntries || e.n.unevaluated(e.v) != nil) && e.v.Len() > 0 {
		words := (e.v.Len() + 63) / 64
		if !c.Spend(1+words/16) || !c.Reserve(8*int64(words)) {
			return result{}
		}
		defer c.Release(8 * int64(words))
		e.evaluated = make(entrySet, words)
	}
	outer, activeCount := c.scope, len(c.active)
	if len(e.n.anchors) > 0 {
		c.enterScope(e.n.anchors)
	}
	if e.n.isShared {
		c.active = append(c.active, application{node: e.n, offset: offsetOf(e.v)})
	}
	e.checker = c
	c.depth++
	e.run()
	c.depth--
	c.scope, c.active = outer, c.active[:activeCount]
	return result{isValid: !e.hasFailed, evaluated: e.evaluated}
}

// enterScope keeps the scope if it has all the anchors, so that a recursion finds its earlier results.
func (c *checker) enterScope(anchors []namedNode) {
	outer := c.scope
	if inner, ok := outer.next[&anchors[0]]; ok {
		c.scope = inner
		return
	}
	isNew := slices.ContainsFunc(anchors, func(a namedNode) bool { return outer.targets[a.name] == nil })
	if isNew && c.Reserve(memoEntryBytes*int64(3+len(anchors)+len(outer.targets))) {
		c.scope = &scope{targets: map[string]*node{}}
		for _, a := range anchors {
			c.scope.targets[a.name] = a.node
		}
		maps.Copy(c.scope.targets, outer.targets)
	}
	if outer.next == nil {
		outer.next = map[*namedNode]*scope{}
	}
	c.Spend(len(anchors))
	c.Reserve(memoEntryBytes)
	outer.next[&anchors[0]] = c.scope
}

// visit spends the steps for looking at v. A number can have any length.
func (c *checker) visit(v jsondoc.Value) bool {
	if v.Kind() == jsondoc.Number {
		return c.Spend(1 + len(v.Raw())/8)
	}
	return c.Spend(1)
}

func offsetOf(v jsondoc.Value) int {
	offset, _ := v.Span()
	return offset
}

// field, length and isHidden read the document as if it had no metadata.
func (c *checker) field(object jsondoc.Value, name string) (jsondoc.Value, bool) {
	c.Spend(1 + len(name)/scannedBytesPerStep)
	if name == docrow.MetadataName && offsetOf(object) == 0 {
		return jsondoc.Value{}, false
	}
	return object.Field(name)
}

func (c *checker) length(v jsondoc.Value) int {
	if offsetOf(v) == 0 {
		if _, ok := v.Field(docrow.MetadataName); ok {
			return v.Len() - 1
		}
	}
	return v.Len()
}

func isHidden(object, name jsondoc.Value) bool {
	return string(name.Raw()) == `"`+docrow.MetadataName+`"` && offsetOf(object) == 0
}

// text returns the content of a string, which is valid until the next call.
func (c *checker) text(v jsondoc.Value) []byte {
	raw := v.Raw()
	c.Spend(1 + len(raw)/scannedBytesPerStep)
	if bytes.IndexByte(raw, '\\') < 0 {
		return raw[1 : len(raw)-1]
	}
	if len(raw) > cap(c.decoded) {
		if !c.Reserve(int64(len(raw) - cap(c.decoded))) {
			return nil
		}
		c.decoded = make([]byte, len(raw))
	}
	return v.Bytes(c.decoded)
}

func (c *checker) matches(source jsonschema.Regexp, v jsondoc.Value) bool {
	re := source.(*pattern).compiled
	if re2 := re.RE2(); re2 != nil && re2 != re {
		c.dependsOnRE2 = true
		if c.usesRE2 {
			re = re2
		}
	}
	return c.matcher.Match(re, c.text(v))
}

func (c *checker) hasFormat(format *jsonschema.Format, v jsondoc.Value) bool {
	text := c.text(v)
	// The library works on a copy, which it may unescape, or split at one of these characters.
	parts := 0
	for _, separator := range []byte("/-.T") {
		parts = max(parts, bytes.Count(text, []byte{separator}))
	}
	size := 2*int64(len(text)) + 16*int64(parts)
	if !c.Spend(4+len(text)/4) || !c.Reserve(size) {
		return false
	}
	defer c.Release(size)
	if format.Name == "regex" {
		return ecmaregexp.IsValid(string(text), &c.budget)
	}
	return format.Validate(string(text)) == nil
}
