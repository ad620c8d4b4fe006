package script

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

// This file implements the fast path for simple patches. Most patches are the statements that
// client libraries generate to set, increment or delete a field or to append to an array, or the
// same statements in a patch by query.
//
// A program that consists only of such statements is applied directly to the document's text,
// without the engine, provided that the result is identical byte for byte. If it might
// differ, for example because a value is missing or has another type, the engine runs the program.
// TestRun_FastPathMatchesEngine compares the two.

// fastStatement is one statement of a fast-path program.
type fastStatement struct {
	op       fastOp
	path     []string // path of the field, relative to `this`
	operand  fastOperand
	elements []fastOperand // the arguments of opPush
}

// fastOperand is the right-hand operand of a statement: a field of args, or a literal.
type fastOperand struct {
	arg     string
	literal jsondoc.Doc // if nil, the operand is args[arg]
}

// fastOp is the operation of a statement. The values of the arithmetic operations are their
// JavaScript operators, so the parser converts the character directly.
type fastOp byte

const (
	opSet      fastOp = '=' // this.path = operand
	opAddOrSet fastOp = '?' // this.path = this.path ? this.path + operand : operand
	opAdd      fastOp = '+' // this.path += operand, this.path = this.path + operand, this.path++
	opSubtract fastOp = '-'
	opMultiply fastOp = '*'
	opDivide   fastOp = '/'
	opPush     fastOp = 'p' // this.path.push(element, ...)
	opDelete   fastOp = 'd' // delete this.path

	// fastDigitsMax is the maximum length of a number that the fast path calculates with. A float64
	// holds all digits of such a number.
	fastDigitsMax = exactDigitsMax
	// fastEditsMax limits the statements of a program, where each pushed element counts as one. The
	// fast path copies the document for each, while the engine prints it only once.
	fastEditsMax = 8
	// fastDocumentBytesMax bounds the time of one statement, which cannot be interrupted.
	fastDocumentBytesMax = 4 << 20
	// uncheckedDocumentBytesMax is the largest document for which the fast path ignores
	// Limits.ResultBytes, and does not look for the spelling of a long result; see Program.runFast.
	uncheckedDocumentBytesMax = 1 << 20
)

const (
	namePattern = `[A-Za-z_$][\w$]*`
	// pathPattern captures two or more names joined by dots, such as this.a.b.
	pathPattern = `(` + namePattern + `(?:\.` + namePattern + `)+)`
	// operandPattern captures a decimal number, a string without escapes, or one or two names, such
	// as true, $p or args.p.
	operandPattern = `(-?\d+(?:\.\d+)?|'[^'\\\x00-\x1f]*'|"[^"\\\x00-\x1f]*"|` + namePattern + `(?:\.` + namePattern + `)?)`
)

// The statement forms. Go's regular expressions have no backreferences, so parseStatement checks
// that repeated paths are equal.
var (
	constStatement    = regexp.MustCompile(`^const (` + namePattern + `) ?= ?(this|args\.` + namePattern + `)$`)
	assignStatement   = regexp.MustCompile(`^` + pathPattern + ` ?= ?` + operandPattern + `$`)
	addOrSetStatement = regexp.MustCompile(`^` + pathPattern + ` = ` + pathPattern + ` \? ` + pathPattern + ` \+ ` +
		operandPattern + ` : ` + operandPattern + `$`)
	incrementStatement      = regexp.MustCompile(`^` + pathPattern + `(\+\+|--)$`)
	compoundAssignStatement = regexp.MustCompile(`^` + pathPattern + ` ?([-+*/])= ?` + operandPattern + `$`)
	arithmeticStatement     = regexp.MustCompile(`^` + pathPattern + ` ?= ?` + pathPattern + ` ?([-+*/]) ?` + operandPattern + `$`)
	deleteStatement         = regexp.MustCompile(`^delete ` + pathPattern + `$`)
	pushStatement           = regexp.MustCompile(`^` + pathPattern + `\.push\((` + operandPattern + `(?:, ?` + operandPattern + `)*)\)$`)
	pushArgument            = regexp.MustCompile(operandPattern)
)

// fastConstants maps the constants that a program declares to their values: `this`, or a field of
// args.
type fastConstants map[string]string

// parseFastStatements returns the statements of source if all of them qualify for the fast path,
// and nil otherwise.
func parseFastStatements(source string) []fastStatement {
	var statements []fastStatement
	constants := fastConstants{}
	edits := 0
	for statement := range strings.FieldsFuncSeq(unwrapBlock(source), func(c rune) bool { return c == ';' || c == '\n' }) {
		statement = strings.Trim(statement, " \r\t")
		if statement == "" {
			continue
		}
		// A second declaration of the same name, which is legal inside a block, is not recorded. It
		// fails in parseStatement below, which leaves the program to the engine.
		if m := constStatement.FindStringSubmatch(statement); m != nil && constants[m[1]] == "" {
			constants[m[1]] = m[2]
			continue
		}
		parsed, ok := constants.parseStatement(statement)
		edits += max(1, len(parsed.elements))
		if !ok || edits > fastEditsMax || slices.ContainsFunc(statements, parsed.overlaps) {
			return nil
		}
		statements = append(statements, parsed)
	}
	return statements
}

// unwrapBlock removes the braces of a block at the end of source. A patch by query has that form:
// const declarations, followed by the block of its update clause. If the braces belong to any other
// construct, the remaining text matches none of the statement forms.
func unwrapBlock(source string) string {
	head, block, ok := strings.Cut(source, "{")
	block, hasClosingBrace := strings.CutSuffix(strings.TrimRight(block, " \r\t\n"), "}")
	if !ok || !hasClosingBrace {
		return source
	}
	return head + "\n" + block
}

// overlaps reports whether one of the two statements writes a field that the other reads or writes,
// that is, whether one path is a prefix of the other. The engine's output may then depend on the
// document as it was before both statements: a number whose final value equals its original value
// keeps its original text, as 1.0 does after this.n++ and this.n--. The fast path sees only the
// result of the previous statement, and cannot reproduce that.
func (s fastStatement) overlaps(other fastStatement) bool {
	n := min(len(s.path), len(other.path))
	return slices.Equal(s.path[:n], other.path[:n])
}

func (consts fastConstants) parseStatement(statement string) (fastStatement, bool) {
	if m := assignStatement.FindStringSubmatch(statement); m != nil {
		return consts.makeStatement(opSet, m[1], m[2])
	}
	if m := incrementStatement.FindStringSubmatch(statement); m != nil {
		return consts.makeStatement(fastOp(m[2][0]), m[1], "1")
	}
	if m := compoundAssignStatement.FindStringSubmatch(statement); m != nil {
		return consts.makeStatement(fastOp(m[2][0]), m[1], m[3])
	}
	if m := arithmeticStatement.FindStringSubmatch(statement); m != nil && m[1] == m[2] {
		return consts.makeStatement(fastOp(m[3][0]), m[1], m[4])
	}
	if m := addOrSetStatement.FindStringSubmatch(statement); m != nil && m[1] == m[2] && m[1] == m[3] && m[4] == m[5] {
		return consts.makeStatement(opAddOrSet, m[1], m[4])
	}
	if m := deleteStatement.FindStringSubmatch(statement); m != nil {
		return consts.makeStatement(opDelete, m[1], "null")
	}
	if m := pushStatement.FindStringSubmatch(statement); m != nil {
		return consts.makePush(m[1], pushArgument.FindAllString(m[2], fastEditsMax+1))
	}
	return fastStatement{}, false
}

func (consts fastConstants) makePush(path string, arguments []string) (fastStatement, bool) {
	push := fastStatement{op: opPush}
	for _, argument := range arguments {
		single, ok := consts.makeStatement(opPush, path, argument)
		if !ok {
			return fastStatement{}, false
		}
		push.path = single.path
		push.elements = append(push.elements, single.operand)
	}
	return push, true
}

func (consts fastConstants) makeStatement(op fastOp, path, operand string) (statement fastStatement, ok bool) {
	names := strings.Split(path, ".")
	if names[0] != "this" && consts[names[0]] != "this" {
		return statement, false
	}
	statement = fastStatement{op: op, path: names[1:]}
	statement.operand, ok = consts.parseOperand(operand)
	return statement, ok && !native.IsInherited(statement.operand.arg) && !slices.ContainsFunc(statement.path, native.IsInherited)
}

// parseOperand parses args.name, its shorthand $name, a constant that refers to a field of args, or
// a literal. It returns false for anything else, and for numbers longer than fastDigitsMax.
func (consts fastConstants) parseOperand(text string) (operand fastOperand, ok bool) {
	if resolved, ok := consts[text]; ok {
		text = resolved
	}
	if arg, ok := strings.CutPrefix(text, "args."); ok {
		return fastOperand{arg: arg}, true
	}
	if text[0] == '$' && len(text) > 1 && !strings.Contains(text, ".") {
		return fastOperand{arg: text[1:]}, true
	}
	switch c := text[0]; {
	case c == '\'' || c == '"':
		text = string(jsondoc.AppendString(nil, text[1:len(text)-1]))
	case (c == '-' || c >= '0' && c <= '9') && len(text) > fastDigitsMax:
		return operand, false
	}
	literal, err := jsondoc.Parse([]byte(text)) // This fails for any identifier except null, true and false.
	return fastOperand{literal: literal}, err == nil
}

// AssignedPaths returns the paths of the fields that p assigns, if p qualifies for the fast path
// and has no other statements. Otherwise it returns nil. Such a program reads only these fields, and
// no path is a prefix of another. The caller must not modify the paths.
func (p *Program) AssignedPaths() (paths [][]string) {
	for _, s := range p.fastStatements {
		if s.op == opPush || s.op == opDelete {
			return nil
		}
		paths = append(paths, s.path)
	}
	return paths
}

// RunOnExcerpt runs p on in.Document, which is an excerpt with the fields at AssignedPaths from a
// document of documentBytes. If none of the fields changes its length, their new values are those
// that Engine.Run would give them in the whole document. ok is false if p needs the engine.
func (p *Program) RunOnExcerpt(ctx context.Context, in Input, documentBytes int) (result Result, ok bool, err error) {
	if documentBytes > in.Limits.WithDefaults().ResultBytes {
		return Result{}, false, nil
	}
	return p.runFast(ctx, &in, documentBytes)
}

// runFast runs p without the engine. If that is not possible, it returns false and has no effect.
//
// If no statement changes anything, the resulting document is still in.Document, at the same
// address. runFast then returns a copy of its text, because a Result must own its memory.
//
// Two rare results are left to the engine: a document above Limits.ResultBytes, and a computed
// number with so many digits that the engine might copy its spelling from another field (see
// run.exactText). For compatibility, assignments to a small document are exempt from both checks.
//
// For a large document, runFast checks ctx and Limits.Time after each statement, and fails as the
// engine would.
//
// documentBytes is the length of in.Document, or of the whole document if that is an excerpt.
func (p *Program) runFast(ctx context.Context, in *Input, documentBytes int) (result Result, ok bool, err error) {
	if len(p.fastStatements) == 0 || len(in.Document) == 0 || documentBytes > fastDocumentBytesMax ||
		in.Document.Root().Kind() != jsondoc.Object {
		return Result{}, false, nil
	}
	isLarge := documentBytes > uncheckedDocumentBytesMax
	checked := isLarge ||
		slices.ContainsFunc(p.fastStatements, func(s fastStatement) bool { return s.op == opPush || s.op == opDelete })
	var started time.Time
	if isLarge {
		started = time.Now()
	}
	doc, reservedBytes := in.Document, len(in.Document)
	for i := range p.fastStatements {
		next, ok := p.fastStatements[i].apply(doc, in.Args, checked)
		if !ok || checked && len(next.Text()) > in.Limits.WithDefaults().ResultBytes {
			return Result{}, false, nil
		}
		if isLarge {
			if err := checkTime(ctx, started, in.Limits.WithDefaults().Time); err != nil {
				return Result{}, true, err
			}
		}
		if grown := len(next) - reservedBytes; grown > 0 {
			reservedBytes += grown
			if err := in.Workspace.Use(3 * int64(grown)); err != nil { // Setting a value copies it twice more.
				return Result{}, true, err
			}
		}
		doc = next
	}
	result.Steps = len(p.fastStatements)
	if &doc[0] == &in.Document[0] {
		result.Document = append([]byte(nil), doc.Text()...)
		return result, true, nil
	}
	result.Document, result.Parsed = doc.Text(), doc
	result.Changed = string(result.Document) != string(in.Document.Text())
	return result, true, nil
}

// checkTime returns an error if ctx has ended, or more than limit has passed since started.
func checkTime(ctx context.Context, started time.Time, limit time.Duration) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	// A coarse clock may report no time at all, although a statement takes at least a nanosecond.
	if max(time.Since(started), time.Nanosecond) >= limit {
		return &LimitError{Limit: Time, Value: limit.String()}
	}
	return nil
}

// apply returns doc with the statement applied. It returns doc itself if nothing changes, and false
// if the statement needs the engine. Program.runFast explains checked.
func (s *fastStatement) apply(doc, args jsondoc.Doc, checked bool) (jsondoc.Doc, bool) {
	parent := doc.Root()
	for _, name := range s.path[:len(s.path)-1] {
		parent, _ = parent.Field(name)
		if parent.Kind() != jsondoc.Object {
			return nil, false
		}
	}
	old, exists := parent.Field(s.path[len(s.path)-1])
	if s.op == opDelete {
		next, err := jsondoc.Remove(doc, s.path)
		return next, err == nil
	}
	if s.op == opPush {
		return s.push(doc, args, old)
	}
	operand, ok := s.operand.value(args)
	if !ok {
		return nil, false
	}
	var buf [32]byte
	text, ok := s.newValue(buf[:0], old, exists, operand)
	if !ok {
		return nil, false
	}
	if operand.Kind() == jsondoc.Number && string(text) == "null" {
		return nil, false // The result is not finite; see Input.Strict.
	}
	if exists && string(text) == string(old.Raw()) {
		return doc, true
	}
	if _, computed := shortNumber(operand); checked && computed && !hasFixedSpelling(text) {
		return nil, false
	}
	next, err := jsondoc.Set(doc, s.path, text)
	return next, err == nil
}

// hasFixedSpelling reports whether the engine prints a number as text, the result of native.AppendNumber,
// regardless of the long numbers that it has read; see printer.number.
func hasFixedSpelling(text []byte) bool { return tracksNumberSources && len(text) <= fastDigitsMax }

// push returns doc with the elements appended to array, or false if the statement needs the engine.
func (s *fastStatement) push(doc, args jsondoc.Doc, array jsondoc.Value) (jsondoc.Doc, bool) {
	if array.Kind() != jsondoc.Array {
		return nil, false
	}
	for i := range s.elements {
		element, ok := s.elements[i].value(args)
		if !ok || element.Kind() == jsondoc.Number && !keepsSpelling(element, array) {
			return nil, false
		}
		path := append(slices.Clip(s.path), strconv.Itoa(array.Len()+i))
		var err error
		if doc, err = jsondoc.Set(doc, path, element.Raw()); err != nil {
			return nil, false
		}
	}
	return doc, true
}

// keepsSpelling reports whether the engine prints number unchanged after pushing it onto array. The
// engine prefers the spelling of an equal element; see originalElement.
func keepsSpelling(number, array jsondoc.Value) bool {
	f, _ := number.Float64()
	text := native.AppendNumber(nil, f)
	for element := range array.Items() {
		if equalsNumber(element, f) && string(element.Raw()) != string(text) {
			return false
		}
	}
	return string(text) == string(number.Raw()) && hasFixedSpelling(text)
}

// value returns the value of the operand, or false if it is undefined.
func (o *fastOperand) value(args jsondoc.Doc) (v jsondoc.Value, ok bool) {
	if o.literal != nil {
		return o.literal.Root(), true
	}
	if len(args) == 0 {
		return v, false
	}
	return args.Root().Field(o.arg)
}

// newValue returns the JSON text of the field's new value, using buf as scratch space. It returns
// false if the statement needs the engine.
func (s *fastStatement) newValue(buf []byte, old jsondoc.Value, exists bool, operand jsondoc.Value) ([]byte, bool) {
	if s.op == opSet || s.op == opAddOrSet && (!exists || isFalsy(old)) {
		if operand.Kind() != jsondoc.Number {
			return operand.Raw(), true
		}
		f, _ := operand.Float64()
		if raw := operand.Raw(); len(raw) > fastDigitsMax {
			return raw, true
		}
		if equalsNumber(old, f) && len(old.Raw()) > fastDigitsMax {
			return nil, false // The two may differ in digits that a float64 lacks; see printer.number.
		}
		return formatNumber(buf, f, old, exists), true
	}
	a, ok := shortNumber(old)
	b, isNumber := shortNumber(operand)
	if !exists || !ok || !isNumber {
		return nil, false
	}
	switch s.op {
	case opSubtract:
		a -= b
	case opMultiply:
		a *= b
	case opDivide:
		a /= b
	default:
		a += b
	}
	return formatNumber(buf, a, old, exists), true
}

// formatNumber formats f as printer does: if f equals the old value, it keeps the old text.
func formatNumber(buf []byte, f float64, old jsondoc.Value, exists bool) []byte {
	if oldValue, ok := old.Float64(); exists && ok && oldValue == f {
		return old.Raw()
	}
	return native.AppendNumber(buf, f)
}

// shortNumber returns v if it is a number short enough for a float64 to hold all of its digits.
func shortNumber(v jsondoc.Value) (float64, bool) {
	if v.Kind() != jsondoc.Number || len(v.Raw()) > fastDigitsMax {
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
