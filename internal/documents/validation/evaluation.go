package validation

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// An evaluation applies the keywords of one node to one value.
type evaluation struct {
	*checker
	n             *node
	v             jsondoc.Value
	explains      bool // report violations, and continue after them
	tracksEntries bool // the caller needs evaluated

	evaluated entrySet
	hasFailed bool
}

// fail records a failure, and reports whether the caller should describe it.
func (e *evaluation) fail() bool {
	e.hasFailed = true
	return e.explains && e.wantsViolations()
}

// continues reports whether further keywords can change the outcome.
func (e *evaluation) continues() bool {
	if e.explains {
		return e.wantsViolations()
	}
	return !e.hasFailed && e.err == nil
}

// apply requires the value to satisfy n, unless n is nil.
func (e *evaluation) apply(n *node) {
	if n != nil && e.continues() && !e.test(n, e.v, e.evaluated) && e.fail() {
		e.explain(n, e.v)
	}
}

// applyToEntry requires value, which has the index i, to satisfy n, unless n is nil.
func (e *evaluation) applyToEntry(n *node, i int, value jsondoc.Value) {
	e.evaluated.add(i)
	if n != nil && e.continues() && !e.test(n, value, nil) && e.fail() {
		e.explain(n, value)
	}
}

func (e *evaluation) run() {
	if e.checkValue(); e.hasFailed {
		return
	}
	switch e.v.Kind() {
	case jsondoc.Object:
		e.checkObject()
	case jsondoc.Array:
		e.checkArray()
	case jsondoc.String:
		e.checkString()
	case jsondoc.Number:
		e.checkNumber()
	case jsondoc.Null, jsondoc.Bool:
	}
	if e.continues() {
		e.checkApplicators()
		e.checkUnevaluated()
	}
}

// checkValue checks the keywords after whose failure the others are not worth reporting.
func (e *evaluation) checkValue() {
	switch n, v := e.n, e.v; {
	case n.Bool != nil && !*n.Bool:
		if e.fail() {
			e.report(v, "false", "the schema allows no value here")
		}
	case !n.allowsType(v):
		if e.fail() {
			e.report(v, "type", describeRule(&kind.Type{Want: n.Types.ToStrings()}))
		}
	case !e.isIn(v, n.constant):
		if e.fail() {
			e.report(v, "const", describeRule(&kind.Const{Want: *n.Const}))
		}
	case !e.isIn(v, n.enum):
		if e.fail() {
			e.report(v, "enum", describeRule(&kind.Enum{Want: n.Enum.Values}))
		}
	case n.Format != nil && v.Kind() == jsondoc.String && !e.hasFormat(n.Format, v):
		if e.fail() {
			e.reportLimit("format", n.Format.Name)
		}
	}
}

func (e *evaluation) reportLimit(keyword string, limit any) {
	e.report(e.v, keyword, fmt.Sprintf("%s is %v", keyword, limit))
}

// checkCount checks a pair of keywords such as minItems and maxItems.
func (e *evaluation) checkCount(suffix string, count int, least, most *int) {
	if least != nil && count < *least && e.fail() {
		e.reportLimit("min"+suffix, *least)
	}
	if most != nil && count > *most && e.fail() {
		e.reportLimit("max"+suffix, *most)
	}
}

func (e *evaluation) checkString() {
	n := e.n
	if n.MinLength != nil || n.MaxLength != nil {
		count := 0
		for text := e.text(e.v); len(text) > 0; count++ { // utf8.RuneCount may copy the text.
			_, size := utf8.DecodeRune(text)
			text = text[size:]
		}
		e.checkCount("Length", count, n.MinLength, n.MaxLength)
	}
	if n.Pattern != nil && e.continues() && !e.matches(n.Pattern, e.v) && e.fail() {
		e.reportLimit("pattern", n.Pattern)
	}
}

func (e *evaluation) checkNumber() {
	for _, b := range e.n.bounds {
		if order := numberOf(e.v).compare(b.limit); (order < b.low || order > b.high) && e.fail() {
			e.reportLimit(b.keyword, b.text)
		}
	}
	if divisor := e.n.MultipleOf; divisor != nil && !e.isMultiple(numberOf(e.v), divisor) && e.fail() {
		e.reportLimit("multipleOf", formatNumber(divisor))
	}
}

func (e *evaluation) checkObject() {
	n := e.n
	if !e.explains && !e.matchesDiscriminators(n, e.v) {
		e.fail()
		return
	}
	e.checkCount("Properties", e.length(e.v), n.MinProperties, n.MaxProperties)
	for i := 0; i < len(n.Required) && e.continues(); i++ {
		if !e.has(n.Required[i]) && e.fail() {
			e.reportMissing(e.v, n.Required[i])
		}
	}
	e.checkDependencies()
	if n.properties == nil && n.patternProperties == nil && n.AdditionalProperties == nil && n.propertyNames == nil {
		return
	}
	for i := 0; i < e.v.Len() && e.continues(); i++ {
		if name, value := e.v.Entry(i); !isHidden(e.v, name) {
			e.checkProperty(i, name, value)
		}
	}
}

func (c *checker) matchesDiscriminators(n *node, object jsondoc.Value) bool {
	for _, d := range n.discriminators {
		target := cmp.Or(d.node.ref, d.node)
		if v, ok := c.field(object, d.name); ok && !(c.visit(v) && c.isIn(v, cmp.Or(target.constant, target.enum))) {
			return false
		}
	}
	return true
}

func (e *evaluation) has(name string) bool {
	_, ok := e.field(e.v, name)
	return ok
}

func (e *evaluation) checkDependencies() {
	lacks := func(name string) bool { return !e.has(name) }
	for _, d := range e.n.dependentNames {
		if !e.has(d.name) || !slices.ContainsFunc(d.required, lacks) || !e.fail() {
			continue
		}
		missing := slices.DeleteFunc(slices.Clone(d.required), e.has)
		if d.keyword == "dependencies" {
			e.report(e.v, d.keyword, describeRule(&kind.Dependency{Prop: d.name, Missing: missing}))
		} else {
			e.report(e.v, d.keyword, describeRule(&kind.DependentRequired{Prop: d.name, Missing: missing}))
		}
	}
	for _, d := range e.n.dependentSchemas {
		if e.has(d.name) {
			e.apply(d.node)
		}
	}
}

func (e *evaluation) checkProperty(i int, name, value jsondoc.Value) {
	n := e.n
	property, isDeclared := n.properties[string(e.text(name))]
	if isDeclared {
		e.applyToEntry(property, i, value)
	}
	for _, p := range n.patternProperties {
		if e.continues() && e.matches(p.pattern, name) {
			isDeclared = true
			e.applyToEntry(p.node, i, value)
		}
	}
	if !isDeclared && n.AdditionalProperties != nil {
		e.applyToEntry(n.additionalProperties, i, value)
		if isFalse(n.AdditionalProperties) && e.fail() {
			e.report(value, "additionalProperties", "additionalProperties: the property is not allowed")
		}
	}
	if n.propertyNames != nil && e.continues() && !e.testName(name) && e.fail() {
		e.report(e.v, "propertyNames", describeRule(&kind.PropertyNames{Property: excerpt(e.text(name))}))
	}
}

// testName starts a new dynamic scope, as the library does.
func (e *evaluation) testName(name jsondoc.Value) bool {
	outer := e.scope
	e.scope = &e.rootScope
	isValid := e.test(e.n.propertyNames, name, nil)
	e.scope = outer
	return isValid
}

func isFalse(schema any) bool {
	isAllowed, isBool := schema.(bool)
	return isBool && !isAllowed
}

func (e *evaluation) checkArray() {
	n, length := e.n, e.v.Len()
	e.checkCount("Items", length, n.MinItems, n.MaxItems)
	prefix := min(length, len(n.prefixItems))
	for i := 0; i < prefix && e.continues(); i++ {
		e.applyToEntry(n.prefixItems[i], i, e.v.At(i))
	}
	if isFalse(n.AdditionalItems) && length > prefix && e.fail() {
		e.report(e.v, "additionalItems", describeRule(&kind.AdditionalItems{Count: length - prefix}))
	}
	if n.items != nil || n.AdditionalItems != nil {
		for i := prefix; i < length && e.Spend(1) && e.continues(); i++ {
			e.applyToEntry(n.items, i, e.v.At(i))
		}
	}
	if n.contains != nil && e.continues() {
		e.checkContains()
	}
	if n.UniqueItems && e.continues() {
		if indexes, found := e.findDuplicate(e.v); found && e.fail() {
			e.report(e.v, "uniqueItems", describeRule(&kind.UniqueItems{Duplicates: indexes}))
		}
	}
}

func (e *evaluation) checkContains() {
	n, count := e.n, 0
	for i := 0; i < e.v.Len() && e.continues(); i++ {
		if e.test(n.contains, e.v.At(i), nil) {
			count++
			if n.DraftVersion >= 2020 {
				e.evaluated.add(i)
			}
		}
	}
	if n.MinContains == nil && count == 0 && e.fail() {
		e.report(e.v, "contains", describeRule(&kind.Contains{}))
	}
	e.checkCount("Contains", count, n.MinContains, n.MaxContains)
}

// checkApplicators checks the keywords that apply subschemas to the value itself.
func (e *evaluation) checkApplicators() {
	n := e.n
	e.apply(n.ref)
	for _, ref := range n.dynamicRefs {
		e.apply(cmp.Or(e.scope.targets[ref.name], ref.node))
	}
	for i := 0; i < len(n.allOf) && e.continues(); i++ {
		e.apply(n.allOf[i])
	}
	if n.not != nil && e.continues() && e.test(n.not, e.v, nil) && e.fail() {
		e.report(e.v, "not", "'not' failed")
	}
	if n.anyOf != nil && e.continues() {
		e.checkAnyOf()
	}
	if n.oneOf != nil && e.continues() {
		e.checkOneOf()
	}
	if n.condition != nil && e.continues() {
		if e.test(n.condition, e.v, e.evaluated) {
			e.apply(n.then)
		} else {
			e.apply(n.otherwise)
		}
	}
}

func (e *evaluation) checkAnyOf() {
	hasMatch := false
	for _, branch := range e.n.anyOf {
		hasMatch = e.test(branch, e.v, e.evaluated) || hasMatch
		if hasMatch && e.evaluated == nil {
			return
		}
	}
	if !hasMatch && e.fail() {
		e.explainBranches(e.n.anyOf, "anyOf", "'anyOf' failed")
	}
}

func (e *evaluation) checkOneOf() {
	match := -1
	for i, branch := range e.n.oneOf {
		if !e.test(branch, e.v, e.evaluated) {
			continue
		}
		if match >= 0 {
			if e.fail() {
				e.report(e.v, "oneOf", describeRule(&kind.OneOf{Subschemas: []int{match, i}}))
			}
			return
		}
		match = i
	}
	if match < 0 && e.fail() {
		e.explainBranches(e.n.oneOf, "oneOf", "'oneOf' failed, none matched")
	}
}

// explainBranches explains the branches that the value was probably meant for, judging by its type and
// its discriminators, or else all of them. The causes come first, so that the limit keeps the innermost.
func (e *evaluation) explainBranches(branches []*node, keyword, rule string) {
	count := 0
	for _, branch := range branches {
		if target := cmp.Or(branch.ref, branch); target.allowsType(e.v) && e.matchesDiscriminators(target, e.v) {
			count++
			e.explain(branch, e.v)
		}
	}
	if count != 1 {
		e.report(e.v, keyword, rule)
	}
	if count == 0 {
		for _, branch := range branches {
			e.explain(branch, e.v)
		}
	}
}

func (e *evaluation) checkUnevaluated() {
	n := e.n.unevaluated(e.v)
	for i := 0; n != nil && i < e.v.Len() && e.Spend(1) && e.continues(); i++ {
		if e.evaluated.has(i) {
			continue
		}
		if name, value := e.v.Entry(i); e.Spend(len(name.Raw())/scannedBytesPerStep) && !isHidden(e.v, name) {
			e.applyToEntry(n, i, value)
		}
	}
}
