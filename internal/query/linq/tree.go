package linq

// node is an expression in the syntax tree. offset returns the byte offset of its start or, for
// operators and member accesses, of the operator or dot. A call has the offset of its callee.
type node interface{ offset() int }

// pos is the byte offset of a node in the text.
type pos int

func (p pos) offset() int { return int(p) }

type (
	// nameNode is a plain name: a variable, or the start of a path.
	nameNode struct {
		pos
		name string
	}
	// literalNode is a literal value.
	literalNode struct {
		pos
		value value
	}
	// memberNode is target.name.
	memberNode struct {
		pos
		target node
		name   string
	}
	// indexNode is target[index].
	indexNode struct {
		pos
		target, index node
	}
	// callNode is callee(args), where callee is a name or a member.
	callNode struct {
		pos
		callee node
		typ    string // the type argument; may be empty
		args   []node
	}
	// objectNode is an object literal: "new { name = value, … }".
	objectNode struct {
		pos
		fields []fieldNode
	}
	// fieldNode is a field of an objectNode, or a named argument of a call.
	fieldNode struct {
		pos
		name  string
		value node
	}
	// arrayNode is an array literal: "new[] { item, … }".
	arrayNode struct {
		pos
		items  []node
		braced bool // within an initializer: the items are in plain braces, without "new"
	}
	// collectionNode is "new typ(args) { item, … }". The items of a dictionary are key-value pairs.
	collectionNode struct {
		pos
		typ         string
		args, items []node
	}
	// typeTestNode is "value is typ".
	typeTestNode struct {
		pos
		typ   string
		value node
	}
	// asNode is "value as typ".
	asNode typeTestNode
	// blockNode is the body of a lambda with variables: let clauses, followed by a select.
	blockNode struct{ *queryNode }
	// newNode is a constructor call: "new typ(args)".
	newNode struct {
		pos
		typ  string
		args []node
	}
	lambdaNode struct {
		pos
		params []string
		body   node
	}
	castNode struct {
		pos
		typ   string
		value node
	}
	unaryNode struct {
		pos
		op    string
		value node
	}
	binaryNode struct {
		pos
		op          string
		left, right node
	}
	// conditionalNode is test ? ifTrue : ifFalse.
	conditionalNode struct {
		pos
		test, ifTrue, ifFalse node
	}
	// switchNode is a switch expression: "value switch { test => result, … }".
	switchNode struct {
		pos
		value node
		arms  []armNode
	}
	armNode struct {
		op     string // the operator that compares switchNode.value with test; empty for the wildcard
		test   node
		result node
	}
	// interpolatedNode is an interpolated string, such as $"a{b}c".
	interpolatedNode struct {
		pos
		parts []partNode
	}
	partNode struct {
		text   string // the literal text before value
		value  node   // nil in the last part
		width  int    // the width after a comma, or 0
		format string // the format after a colon; may be empty
	}
	// queryNode is a query expression: "from … select …". Its clauses are in source order, and the
	// last is a selectClause or a groupClause.
	queryNode struct {
		pos
		clauses []clause
	}
)

// clauseKind is the kind of a query clause. In the comments of its constants, "name", "value" and
// "key" refer to the fields of type clause.
type clauseKind uint8

const (
	fromClause   clauseKind = iota // binds name to each item of value
	letClause                      // binds name to value
	whereClause                    // continues only if value is true
	orderClause                    // sorts by value
	selectClause                   // value is the result; with a name, the query continues with only that variable
	groupClause                    // groups value by key; with a name, the query continues with only the group
	// keeps the current names visible after later selects; chain.go generates it for SelectMany
	nestClause
)

// clause is one clause of a query. The comments of the clauseKind constants say how each kind uses
// the fields.
type clause struct {
	pos
	kind       clauseKind
	name       string
	value, key node
	descending bool
}
