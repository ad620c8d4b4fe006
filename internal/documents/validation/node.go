package validation

import (
	"cmp"
	"maps"
	"math/big"
	"reflect" //nolint:depguard // Only compilation uses it; see dynamicAnchors.
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A node is a subschema in a form that is the same for all drafts. Keywords that need no preparation
// are read from the embedded schema.
type node struct {
	*jsonschema.Schema
	isShared bool        // several paths lead to the node, so it may be applied to a value repeatedly
	anchors  []namedNode // what the node adds to the dynamic scope

	kinds          uint8 // a bit for each allowed jsondoc.Kind
	allowsIntegers bool
	constant, enum *valueSet
	bounds         []bound

	ref                        *node
	dynamicRefs                []namedNode // the anchor, if the scope decides, and the default target
	allOf, anyOf, oneOf        []*node
	not                        *node
	condition, then, otherwise *node

	properties            map[string]*node
	discriminators        []namedNode // some properties with const or enum, which are tested first
	patternProperties     []patternNode
	additionalProperties  *node
	propertyNames         *node
	dependentSchemas      []namedNode
	dependentNames        []dependency
	unevaluatedProperties *node

	prefixItems      []*node
	items, contains  *node
	unevaluatedItems *node
}

type namedNode struct {
	name string
	node *node
}

type patternNode struct {
	pattern jsonschema.Regexp
	node    *node
}

type dependency struct {
	keyword, name string
	required      []string
}

// A bound allows the numbers whose comparison with limit gives a result from low to high.
type bound struct {
	keyword   string
	text      string
	limit     number
	low, high int
}

// recursiveAnchor is the name under which the dynamic scope holds a $recursiveAnchor.
const recursiveAnchor = "#"

// A linker converts the library's schemas to nodes.
type linker struct {
	nodes   map[*jsonschema.Schema]*node
	queue   []*node
	anchors map[*jsonschema.Schema][]namedNode // by resource
}

// link returns the node of a schema, and the estimated size of all nodes.
func link(s *jsonschema.Schema) (root *node, sizeBytes int64) {
	l := linker{nodes: map[*jsonschema.Schema]*node{}, anchors: map[*jsonschema.Schema][]namedNode{}}
	root = l.node(s)
	for i := 0; i < len(l.queue); i++ {
		n := l.queue[i]
		sizeBytes += nodeBytes + 2*int64(len(n.Location))
		n.prepareAssertions()
		l.linkReferences(n)
		if n.Ref == nil || n.DraftVersion >= 2019 { // Older drafts ignore the keywords beside $ref.
			l.linkApplicators(n)
			l.linkObject(n)
		}
	}
	return root, sizeBytes
}

// node returns the node of schema, or nil if that is not a schema. The node is completed later.
func (l *linker) node(schema any) *node {
	s, _ := schema.(*jsonschema.Schema)
	if s == nil {
		return nil
	}
	n, exists := l.nodes[s]
	if !exists {
		n = &node{Schema: s}
		l.nodes[s] = n
		l.queue = append(l.queue, n)
	}
	n.isShared = exists
	return n
}

func (l *linker) list(schemas []*jsonschema.Schema) (nodes []*node) {
	for _, s := range schemas {
		nodes = append(nodes, l.node(s))
	}
	return nodes
}

func (n *node) prepareAssertions() {
	n.kinds = 0xFF
	if n.Types != nil && !n.Types.IsEmpty() {
		types := n.Types.ToStrings()
		n.allowsIntegers = slices.Contains(types, "integer")
		for kind, name := range [...]string{
			jsondoc.Null: "null", jsondoc.Bool: "boolean", jsondoc.Number: "number",
			jsondoc.String: "string", jsondoc.Array: "array", jsondoc.Object: "object",
		} {
			if !slices.Contains(types, name) {
				n.kinds &^= 1 << kind
			}
		}
	}
	if n.Const != nil {
		n.constant = newValueSet(*n.Const)
	}
	if n.Enum != nil {
		n.enum = newValueSet(n.Enum.Values...)
	}
	n.addBound("minimum", n.Minimum, 0, 1)
	n.addBound("exclusiveMinimum", n.ExclusiveMinimum, 1, 1)
	n.addBound("maximum", n.Maximum, -1, 0)
	n.addBound("exclusiveMaximum", n.ExclusiveMaximum, -1, -1)
}

func (n *node) addBound(keyword string, limit *big.Rat, low, high int) {
	if limit != nil {
		text := formatNumber(limit)
		n.bounds = append(n.bounds, bound{keyword, text, numberOf(mustParse([]byte(text))), low, high})
	}
}

func (l *linker) linkReferences(n *node) {
	n.ref = l.node(n.Ref)
	if n.RecursiveRef != nil {
		ref := namedNode{node: l.node(n.RecursiveRef)}
		if n.RecursiveRef.RecursiveAnchor {
			ref.name = recursiveAnchor
		}
		n.dynamicRefs = append(n.dynamicRefs, ref)
	}
	if n.DynamicRef != nil {
		ref := namedNode{node: l.node(n.DynamicRef.Ref)}
		if ref.node.DynamicAnchor == n.DynamicRef.Anchor {
			ref.name = n.DynamicRef.Anchor
		}
		n.dynamicRefs = append(n.dynamicRefs, ref)
	}
	resource := (*jsonschema.Schema)(reflect.ValueOf(n.Schema).Elem().FieldByName("resource").UnsafePointer())
	n.anchors = l.dynamicAnchors(resource)
	if resource.RecursiveAnchor { // Draft 2019-09 has no dynamic anchors.
		n.anchors = []namedNode{{recursiveAnchor, l.node(n.Schema)}}
	}
}

// dynamicAnchors returns the targets of $dynamicRef in a resource. The library exports neither them nor
// the resource of a schema, and finding them again would repeat its rules for $id in five drafts.
func (l *linker) dynamicAnchors(resource *jsonschema.Schema) []namedNode {
	anchors, exists := l.anchors[resource]
	if !exists {
		for name, target := range reflect.ValueOf(resource).Elem().FieldByName("dynamicAnchors").Seq2() {
			n := l.node((*jsonschema.Schema)(target.UnsafePointer()))
			n.isShared = true
			anchors = append(anchors, namedNode{name.String(), n})
		}
		l.anchors[resource] = anchors
	}
	return anchors
}

func (l *linker) linkApplicators(n *node) {
	n.allOf = l.list(n.AllOf)
	n.anyOf = l.list(n.AnyOf)
	n.oneOf = l.list(n.OneOf)
	n.not = l.node(n.Not)
	n.condition = l.node(n.If)
	n.then = l.node(n.Then)
	n.otherwise = l.node(n.Else)

	tuple, _ := n.Items.([]*jsonschema.Schema)
	n.prefixItems = l.list(slices.Concat(tuple, n.PrefixItems))
	n.items = cmp.Or(l.node(n.Items2020), l.node(n.Items), l.node(n.AdditionalItems))
	n.contains = l.node(n.Contains)
	n.unevaluatedItems = l.node(n.UnevaluatedItems)
}

func (l *linker) linkObject(n *node) {
	const discriminatorsMax = 4
	if len(n.Properties) > 0 {
		n.properties = make(map[string]*node, len(n.Properties))
	}
	var constants, enums []namedNode
	for _, name := range slices.Sorted(maps.Keys(n.Properties)) {
		property := l.node(n.Properties[name])
		n.properties[name] = property
		if target := cmp.Or(property.Ref, property.Schema); target.Const != nil {
			constants = append(constants, namedNode{name, property})
		} else if target.Enum != nil {
			enums = append(enums, namedNode{name, property})
		}
	}
	if len(constants) == 0 {
		constants = enums
	}
	n.discriminators = constants[:min(len(constants), discriminatorsMax)]

	for pattern, s := range n.PatternProperties {
		n.patternProperties = append(n.patternProperties, patternNode{pattern, l.node(s)})
	}
	slices.SortFunc(n.patternProperties, func(a, b patternNode) int { return cmp.Compare(a.node.Location, b.node.Location) })
	n.additionalProperties = l.node(n.AdditionalProperties)
	n.propertyNames = l.node(n.PropertyNames)
	n.unevaluatedProperties = l.node(n.UnevaluatedProperties)

	for _, name := range slices.Sorted(maps.Keys(n.Dependencies)) {
		if required, ok := n.Dependencies[name].([]string); ok {
			n.dependentNames = append(n.dependentNames, dependency{"dependencies", name, required})
		} else {
			n.dependentSchemas = append(n.dependentSchemas, namedNode{name, l.node(n.Dependencies[name])})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(n.DependentRequired)) {
		n.dependentNames = append(n.dependentNames, dependency{"dependentRequired", name, n.DependentRequired[name]})
	}
	for _, name := range slices.Sorted(maps.Keys(n.DependentSchemas)) {
		n.dependentSchemas = append(n.dependentSchemas, namedNode{name, l.node(n.DependentSchemas[name])})
	}
}

func (n *node) allowsType(v jsondoc.Value) bool {
	if n.kinds&(1<<v.Kind()) != 0 {
		return true
	}
	return n.allowsIntegers && v.Kind() == jsondoc.Number && numberOf(v).isWhole()
}

// unevaluated returns the schema for the entries of v that no other keyword has evaluated, or nil.
func (n *node) unevaluated(v jsondoc.Value) *node {
	if v.Kind() == jsondoc.Object {
		return n.unevaluatedProperties
	}
	return n.unevaluatedItems
}
