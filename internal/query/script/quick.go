package script

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// This file implements the fast path for simple patches. Most patches are the statements that
// client libraries generate to set a field or add to it, or the same statements in a patch by
// query. A program that consists only of such statements is applied directly to the document's
// text, without the engine, provided that the result is identical byte for byte. If it might
// differ, for example because a value is missing or has another type, the engine runs the program.
// TestRun_FastPathMatchesEngine compares the two.

// fastStep is one statement of a fast-path program.
type quickStep struct {
	act  quickAct
	path []string // path of the field, relative to this
	by   quickTerm
}

// fastOperand is the right-hand operand of a statement: a field of args, or a literal.
type quickTerm struct {
	arg     string
	literal jsondoc.Doc // if nil, the operand is args[arg]
}

type quickAct byte

const (
	quickSet      quickAct = '=' // this.path = operand
	quickAddOr    quickAct = '?' // this.path = this.path ? this.path + operand : operand
	quickAdd      quickAct = '+' // this.path += operand, this.path = this.path + operand, this.path++
	quickSubtract quickAct = '-'
	quickMultiply quickAct = '*'
	quickDivide   quickAct = '/'

	quickDigits = digitsExactMax
	// The fast path rewrites the document for each statement. The engine prints it only once, which
	// is better for larger documents.
	quickBytes   = 1 << 20
	quickStepMax = 8
)

const (
	quickName = `[A-Za-z_$][\w$]*`
	quickPath = `(` + quickName + `(?:\.` + quickName + `)+)`
	quickBy   = `(-?\d+(?:\.\d+)?|'[^'\\\x00-\x1f]*'|"[^"\\\x00-\x1f]*"|` + quickName + `(?:\.` + quickName + `)?)`
)

// The statement forms. Go's regular expressions have no backreferences, so parseStep checks that
// repeated paths are equal.
var (
	quickConst     = regexp.MustCompile(`^const (` + quickName + `) ?= ?(this|args\.` + quickName + `)$`)
	quickSetForm   = regexp.MustCompile(`^` + quickPath + ` ?= ?` + quickBy + `$`)
	quickAddOrForm = regexp.MustCompile(`^` + quickPath + ` = ` + quickPath + ` \? ` + quickPath + ` \+ ` + quickBy + ` : ` + quickBy + `$`)
	quickOneForm   = regexp.MustCompile(`^` + quickPath + `(\+\+|--)$`)
	quickByForm    = regexp.MustCompile(`^` + quickPath + ` ?([-+*/])= ?` + quickBy + `$`)
	quickAgainForm = regexp.MustCompile(`^` + quickPath + ` ?= ?` + quickPath + ` ?([-+*/]) ?` + quickBy + `$`)
)

// fastConstants maps the constants that a program declares to their values: this, or a field of
// args.
type quickNames map[string]string

// parseFastSteps returns the statements of source if all of them qualify for the fast path, and nil
// otherwise.
func quickSteps(source string) []quickStep {
	var steps []quickStep
	names := quickNames{}
	for statement := range strings.FieldsFuncSeq(withoutBlock(source), func(c rune) bool { return c == ';' || c == '\n' }) {
		statement = strings.Trim(statement, " \r\t")
		if statement == "" {
			continue
		}
		// A block may redeclare a constant. That disqualifies the program.
		if m := quickConst.FindStringSubmatch(statement); m != nil && names[m[1]] == "" {
			names[m[1]] = m[2]
			continue
		}
		step, ok := names.step(statement)
		if !ok || len(steps) == quickStepMax || slices.ContainsFunc(steps, step.meets) {
			return nil
		}
		steps = append(steps, step)
	}
	return steps
}

// withoutBlock removes the braces of a block at the end of source, the form that patches by query
// have. If the braces belong to any other construct, the remaining text matches none of the
// statement forms.
func withoutBlock(source string) string {
	head, block, ok := strings.Cut(source, "{")
	block, ends := strings.CutSuffix(strings.TrimRight(block, " \r\t\n"), "}")
	if !ok || !ends {
		return source
	}
	return head + "\n" + block
}

// overlaps reports whether one of the two steps writes a field that the other reads or writes. In
// that case the engine's output depends on the document as it was before both steps, which the fast
// path does not reproduce.
func (s quickStep) meets(other quickStep) bool {
	n := min(len(s.path), len(other.path))
	return slices.Equal(s.path[:n], other.path[:n])
}

func (n quickNames) step(statement string) (quickStep, bool) {
	if m := quickSetForm.FindStringSubmatch(statement); m != nil {
		return n.makeStep(quickSet, m[1], m[2])
	}
	if m := quickOneForm.FindStringSubmatch(statement); m != nil {
		return n.makeStep(quickAct(m[2][0]), m[1], "1")
	}
	if m := quickByForm.FindStringSubmatch(statement); m != nil {
		return n.makeStep(quickAct(m[2][0]), m[1], m[3])
	}
	if m := quickAgainForm.FindStringSubmatch(statement); m != nil && m[1] == m[2] {
		return n.makeStep(quickAct(m[3][0]), m[1], m[4])
	}
	if m := quickAddOrForm.FindStringSubmatch(statement); m != nil && m[1] == m[2] && m[1] == m[3] && m[4] == m[5] {
		return n.makeStep(quickAddOr, m[1], m[4])
	}
	return quickStep{}, false
}

func (n quickNames) makeStep(act quickAct, path, by string) (step quickStep, ok bool) {
	names := strings.Split(path, ".")
	if names[0] != "this" && n[names[0]] != "this" {
		return step, false
	}
	step = quickStep{act: act, path: names[1:]}
	step.by, ok = n.term(by)
	return step, ok && !inherited(step.by.arg) && !slices.ContainsFunc(step.path, inherited)
}

func (n quickNames) term(text string) (t quickTerm, ok bool) {
	if known, ok := n[text]; ok {
		text = known
	}
	if arg, ok := strings.CutPrefix(text, "args."); ok {
		return quickTerm{arg: arg}, true
	}
	if text[0] == '$' && len(text) > 1 && !strings.Contains(text, ".") {
		return quickTerm{arg: text[1:]}, true
	}
	switch c := text[0]; {
	case c == '\'' || c == '"':
		text = string(jsondoc.AppendString(nil, text[1:len(text)-1]))
	case (c == '-' || c >= '0' && c <= '9') && len(text) > quickDigits:
		return t, false
	}
	literal, err := jsondoc.Parse([]byte(text)) // This fails for any identifier except null, true and false.
	return quickTerm{literal: literal}, err == nil
}

// isInherited reports whether every object inherits a property of that name.
func inherited(name string) bool {
	switch name {
	case "constructor", "toString", "toLocaleString", "valueOf", "hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable", "__proto__":
		return true
	}
	return false
}

// runFast runs p without the engine. If that is not possible, it returns false and has no effect.
func (p *Program) quick(in *Input) (Result, bool) {
	if len(p.steps) == 0 || len(in.Document) == 0 || len(in.Document) > quickBytes || in.Document.Root().Kind() != jsondoc.Object {
		return Result{}, false
	}
	doc := in.Document
	for i := range p.steps {
		next, ok := p.steps[i].apply(doc, in.Args)
		if !ok {
			return Result{}, false
		}
		doc = next
	}
	result := Result{Steps: len(p.steps)}
	if &doc[0] == &in.Document[0] {
		result.Document = append([]byte(nil), doc.Text()...)
		return result, true
	}
	result.Document, result.Parsed = doc.Text(), doc
	result.Changed = string(result.Document) != string(in.Document.Text())
	return result, true
}

// apply returns doc with the statement applied. It returns doc itself if nothing changes, and false
// if the statement needs the engine.
func (s *quickStep) apply(doc, args jsondoc.Doc) (jsondoc.Doc, bool) {
	parent := doc.Root()
	for _, name := range s.path[:len(s.path)-1] {
		parent, _ = parent.Field(name)
		if parent.Kind() != jsondoc.Object {
			return nil, false
		}
	}
	old, exists := parent.Field(s.path[len(s.path)-1])
	by, ok := s.by.value(args)
	if !ok {
		return nil, false
	}
	var buf [32]byte
	text, ok := s.value(buf[:0], old, exists, by)
	if !ok {
		return nil, false
	}
	if exists && string(text) == string(old.Raw()) {
		return doc, true
	}
	next, err := jsondoc.Set(doc, s.path, text)
	return next, err == nil
}

// value returns the value of the operand, or false if it is undefined.
func (t *quickTerm) value(args jsondoc.Doc) (v jsondoc.Value, ok bool) {
	if t.literal != nil {
		return t.literal.Root(), true
	}
	if len(args) == 0 {
		return v, false
	}
	return args.Root().Field(t.arg)
}

// newValue returns the JSON text of the field's new value, using buf as scratch space. It returns
// false if the statement needs the engine.
func (s *quickStep) value(buf []byte, old jsondoc.Value, exists bool, by jsondoc.Value) ([]byte, bool) {
	if s.act == quickSet || s.act == quickAddOr && (!exists || isFalsy(old)) {
		if by.Kind() != jsondoc.Number {
			return by.Raw(), true
		}
		f, _ := by.Float64()
		if raw := by.Raw(); len(raw) > quickDigits {
			return raw, true
		}
		return quickNumber(buf, f, old, exists), true
	}
	a, ok := shortNumber(old)
	b, isNumber := shortNumber(by)
	if !exists || !ok || !isNumber {
		return nil, false
	}
	switch s.act {
	case quickSubtract:
		a -= b
	case quickMultiply:
		a *= b
	case quickDivide:
		a /= b
	default:
		a += b
	}
	return quickNumber(buf, a, old, exists), true
}

// formatNumber formats f as printer does: if f equals the old value, it keeps the old text.
func quickNumber(buf []byte, f float64, old jsondoc.Value, exists bool) []byte {
	if was, ok := old.Float64(); exists && ok && was == f {
		return old.Raw()
	}
	return appendNumber(buf, f)
}

// shortNumber returns v if it is a number short enough for a float64 to hold all of its digits.
func shortNumber(v jsondoc.Value) (float64, bool) {
	if v.Kind() != jsondoc.Number || len(v.Raw()) > quickDigits {
		return 0, false
	}
	return v.Float64()
}

// isFalsy reports whether JavaScript treats v as false in a condition.
func isFalsy(v jsondoc.Value) bool {
	switch v.Kind() {
	case jsondoc.Null:
		return true
	case jsondoc.Bool:
		b, _ := v.Bool()
		return !b
	case jsondoc.Number:
		f, _ := v.Float64()
		return f == 0
	case jsondoc.String:
		return len(v.Raw()) == len(`""`)
	default:
		return false
	}
}
