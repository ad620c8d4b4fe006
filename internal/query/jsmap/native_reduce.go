package jsmap

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

// nativeReduce runs the two functions of a reduce without the script engine.
type nativeReduce struct {
	key, aggregate *native.Program
	options        native.Options
	machine        native.Machine
	groupNames     []string
}

// compileNativeReduce returns nil unless text is only groupBy(…).aggregate(…), with functions that need no engine.
func compileNativeReduce(sources map[string]string, text string, limits script.Limits) *nativeReduce {
	tokens := javascript.Tokens(strings.TrimRight(text, "; \t\r\n"))
	hasAt := func(i int, texts ...string) bool {
		return i >= 0 && len(tokens) >= i+len(texts) &&
			slices.EqualFunc(tokens[i:i+len(texts)], texts, func(t javascript.Token, text string) bool { return t.Text == text })
	}
	middle := slices.IndexFunc(tokens, func(t javascript.Token) bool { return t.Text == "aggregate" }) - 2
	if !hasAt(0, "groupBy", "(") || !hasAt(middle, ")", ".", "aggregate", "(") || !hasAt(len(tokens)-1, ")") {
		return nil
	}
	n := &nativeReduce{
		key:        compileNative(sources, text, tokens[2:middle]),
		aggregate:  compileNative(sources, text, tokens[middle+4:len(tokens)-1]),
		groupNames: []string{"key", "values"},
	}
	if n.key == nil || n.aggregate == nil {
		return nil
	}
	n.options.StepsMax = limits.NativeSteps()
	n.options.IsLinear = n.key.Class() == native.Selection && n.aggregate.Class() <= native.Summation
	return n
}

// keyOf returns the key of a row, with null in place of undefined; see keyPrelude.
func (n *nativeReduce) keyOf(row jsondoc.Value) (key native.Value, parts []native.Value) {
	key = n.machine.Call(n.key, native.Value{}, n.machine.Document(row, ""))
	key.Kind = max(key.Kind, native.Null)
	if _, isCopy := n.machine.Source(key); key.Kind == native.Object || key.Kind == native.Array && !isCopy {
		_, parts = n.machine.Properties(key)
	}
	for i := range parts {
		parts[i].Kind = max(parts[i].Kind, native.Null)
	}
	return key, parts
}

// appendKey appends the values that form the key of row. ok is false if the row needs the engine.
func (n *nativeReduce) appendKey(dst []jsondoc.Value, row jsondoc.Value) (_ []jsondoc.Value, ok bool) {
	isValid := true
	add := func(part native.Value) {
		v, isCopy := n.machine.Source(part)
		if !isCopy {
			doc, err := jsondoc.Parse(n.machine.AppendJSON(nil, part))
			if isValid = isValid && err == nil; isValid {
				v = doc.Root()
			}
		}
		dst = append(dst, v)
	}
	ok = n.machine.Try(n.options, func() {
		key, parts := n.keyOf(row)
		if key.Kind != native.Object {
			add(key)
		}
		for _, part := range parts {
			add(part)
		}
	})
	return dst, ok && isValid
}

// appendResult appends the reduce result as JSON. ok is false if the rows need the engine.
func (n *nativeReduce) appendResult(dst []byte, rows []jsondoc.Value) (_ []byte, ok bool) {
	m := &n.machine
	var result native.Value
	ok = m.Try(n.options, func() {
		key, _ := n.keyOf(rows[0])
		group, values := m.NewObject(n.groupNames), m.NewArray()
		for _, row := range rows {
			m.Push(values, m.Document(row, ""))
		}
		m.Push(group, key)
		m.Push(group, values)
		result = m.Call(n.aggregate, native.Value{}, group)
		dst = m.AppendJSON(dst, result)
	})
	return dst, ok && result.Kind == native.Object
}
