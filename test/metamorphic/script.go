package metamorphic

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// script is the input of a run. Its text has one directive or step on each line:
//
//	# A comment.
//	sequential available strict   the kind, which may also be "concurrent", and the configurations
//	seed 7                        selects network delays, settings and the type of the backup
//	a put doc1 5                  a step: node, operation and arguments
//	b delete doc1 &               a step that overlaps with the next one
//	want doc1 values 5: 5         the final value of an aspect of a document, on every replica
type script struct {
	concurrent     bool
	configurations []string
	seed           uint64
	steps          []step
	wants          []expectation
}

// step is one call of an operation.
type step struct {
	node, operation string
	args            []string
	overlaps        bool
}

// expectation is a line of a script that starts with "want".
type expectation struct {
	id     string
	aspect aspect
	value  string
}

// documentIDs lists the documents that scripts can use.
var documentIDs = []string{"doc1", "doc2", "doc3", "doc4"}

// ids returns the documents that the step can change.
func (s step) ids() []string {
	named := slices.DeleteFunc(slices.Clone(documentIDs), func(id string) bool { return !slices.Contains(s.args, id) })
	if len(named) == 0 {
		return documentIDs
	}
	return named
}

func (s step) String() string {
	words := append([]string{s.node, s.operation}, s.args...)
	if s.overlaps {
		words = append(words, "&")
	}
	return strings.Join(words, " ")
}

// mentions reports whether a step has the given argument.
func (s script) mentions(arg string) bool {
	return slices.ContainsFunc(s.steps, func(st step) bool { return slices.Contains(st.args, arg) })
}

func (s script) String() string {
	kind := "sequential"
	if s.concurrent {
		kind = "concurrent"
	}
	var b strings.Builder
	fmt.Fprintln(&b, kind, strings.Join(s.configurations, " "))
	fmt.Fprintln(&b, "seed", s.seed)
	for _, st := range s.steps {
		fmt.Fprintln(&b, st)
	}
	for _, w := range s.wants {
		fmt.Fprintln(&b, "want", w.id, w.aspect, w.value)
	}
	return b.String()
}

func parseScript(text string) (script, error) {
	var s script
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 2 || !s.parseLine(words[0], words[1:]) {
			return script{}, fmt.Errorf("invalid line %q", strings.TrimSpace(line))
		}
	}
	if len(s.configurations) == 0 {
		return script{}, fmt.Errorf("no line starts with %q or %q", "sequential", "concurrent")
	}
	return s, nil
}

// parseLine adds a line to the script, and reports whether it is valid.
func (s *script) parseLine(first string, rest []string) bool {
	switch first {
	case "sequential", "concurrent":
		s.concurrent = first == "concurrent"
		s.configurations = rest
		return !slices.ContainsFunc(rest, func(name string) bool { return configurations[name].hosts == "" })
	case "seed":
		var err error
		s.seed, err = strconv.ParseUint(rest[0], 10, 64)
		return err == nil
	case "want":
		if len(rest) < 2 {
			return false
		}
		s.wants = append(s.wants, expectation{rest[0], aspect(rest[1]), strings.Join(rest[2:], " ")})
		return slices.Contains(documentIDs, rest[0]) && slices.Contains(aspects, aspect(rest[1]))
	}
	st := step{node: first, operation: rest[0], args: rest[1:]}
	if n := len(st.args); n > 0 && st.args[n-1] == "&" {
		st.args = st.args[:n-1]
		st.overlaps = true
	}
	s.steps = append(s.steps, st)
	op, ok := operations[st.operation]
	return ok && len(st.args) == len(strings.Fields(op.params))
}
