package rql

// VectorSearch is vector.search(field, value, minimumSimilarity, candidates).
//
// Field is a *Path, or a *Call such as embedding.f32_i8(path). Value is a literal, a parameter, or a
// *Call of embedding.forDoc or embedding.text. The functions for text may have a *Call of ai.task as
// their second argument.
type VectorSearch struct {
	Pos
	Field, Value Value
	Similarity   Value // may be nil
	Candidates   Value // may be nil
}

func (*VectorSearch) condition() {}

var (
	vectorFieldFunctions = functionSet{
		{name: "embedding.f32", args: onePath},
		{name: "embedding.f32_i8", args: onePath},
		{name: "embedding.f32_i1", args: onePath},
		{name: "embedding.i8", args: onePath},
		{name: "embedding.i1", args: onePath},
		{name: "embedding.text", args: pathAndTask},
		{name: "embedding.text_i8", args: pathAndTask},
		{name: "embedding.text_i1", args: pathAndTask},
	}
	vectorValueFunctions = functionSet{{name: "embedding.forDoc", args: oneValue}, {name: "embedding.text", args: valueAndTask}}
	taskFunctions        = functionSet{{name: "ai.task", args: oneValue}}
)

// vectorSearch parses the arguments of vector.search.
func (p *parser) vectorSearch(pos Pos) Condition {
	fieldPos := p.tok.pos
	v := &VectorSearch{Pos: pos, Field: p.value(fieldOperand, &vectorFieldFunctions)}
	if _, isPath := v.Field.(*Path); !isPath && !vectorFieldFunctions.isCalledBy(v.Field) {
		p.fail(fieldPos, "expected a field", "write vector.search(Embedding, $vector)")
	}
	p.comma()
	if p.tok.kind == tokenOpenBracket {
		p.failExpectedWithHint("a value", "pass the vector as a parameter: vector.search(Embedding, $vector)")
	}
	v.Value = p.value(valueOperand, &vectorValueFunctions)
	if p.accept(tokenComma) {
		v.Similarity = p.operand(valueOperand)
	}
	if p.accept(tokenComma) {
		v.Candidates = p.operand(valueOperand)
	}
	return v
}

// optionalTask returns the argument first and, if a comma follows, a call of ai.task.
func (p *parser) optionalTask(first Value) []Value {
	if !p.accept(tokenComma) {
		return []Value{first}
	}
	pos := p.tok.pos
	task := p.value(valueOperand, &taskFunctions)
	if !taskFunctions.isCalledBy(task) {
		p.fail(pos, "expected an embeddings generation task", "write ai.task('identifier')")
	}
	return []Value{first, task}
}

// isCalledBy reports whether v is a call of one of the functions.
func (s *functionSet) isCalledBy(v Value) bool {
	call, ok := v.(*Call)
	return ok && s.find(call.Name) != nil
}
