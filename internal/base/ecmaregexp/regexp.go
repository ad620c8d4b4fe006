package ecmaregexp

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"regexp/syntax"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A Budget limits work. Each method reports whether the work may continue. After a refusal, the result
// of the work means nothing.
type Budget interface {
	Spend(steps int) bool
	Reserve(bytes int64) bool
	Release(bytes int64)
}

var errBudget = errors.New("the pattern exceeds its budget")

// A Regexp is a compiled pattern.
type Regexp struct {
	linear     *regexp.Regexp
	linearSize int64    // in instructions
	program    *program // if linear is nil
	re2        *Regexp
}

// RE2 returns the pattern with the meaning that it has in RE2, or nil if it is invalid there. The
// result is re itself unless the meanings may differ, as those of \s and the dot do.
func (re *Regexp) RE2() *Regexp { return re.re2 }

// IsValid reports whether pattern has a valid syntax.
func IsValid(pattern string, budget Budget) bool {
	if !reserveParse(pattern, budget) {
		return false
	}
	defer budget.Release(parseBytes(pattern))
	_, err := parse(pattern)
	if err != nil {
		_, err = syntax.Parse(pattern, syntax.Perl)
	}
	return err == nil
}

// Compile compiles a pattern. The memory of the result stays reserved.
func Compile(pattern string, budget Budget) (*Regexp, error) {
	if !reserveParse(pattern, budget) {
		return nil, errBudget
	}
	re2 := compileLinear(pattern, budget)
	t, err := parse(pattern)
	if re2 != nil {
		re2.re2 = re2
		if err != nil || t.hasLoneBracket || !t.differsInRE2 {
			budget.Release(parseBytes(pattern))
			return re2, nil
		}
	}
	if err != nil {
		return nil, err
	}
	if !t.hasLookaround && len(t.backreferences) == 0 {
		if re := compileLinear(string(t.root.appendRE2(nil)), budget); re != nil {
			budget.Release(parseBytes(pattern))
			re.re2 = re2
			return re, nil
		}
	}
	return &Regexp{program: newProgram(t), re2: re2}, nil
}

func parseBytes(pattern string) int64 {
	properties := strings.Count(pattern, `\p`) + strings.Count(pattern, `\P`)
	return int64(len(pattern))*syntaxBytes + int64(properties)*propertyBytes
}

var ignoreCaseFlag = regexp.MustCompile(`\(\?[msU]*i`)

func reserveParse(pattern string, budget Budget) bool {
	if ignoreCaseFlag.MatchString(pattern) {
		for end := range strings.SplitSeq(pattern, "-") {
			isWide := end != "" && end[0] >= utf8.RuneSelf
			if (isWide || strings.HasPrefix(end, `\x{`)) && !budget.Spend(foldedRangeSteps) {
				return false
			}
		}
	}
	return budget.Reserve(parseBytes(pattern)) && budget.Spend(int(parseBytes(pattern)/16))
}

// compileLinear returns nil if RE2 or the budget refuses the pattern.
func compileLinear(pattern string, budget Budget) *Regexp {
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return nil
	}
	size, classBytes, copiedBytes := measure(parsed)
	if size < onePassSizeMax {
		classBytes += copiedBytes
	}
	if !budget.Reserve(int64(len(pattern)) + size*instructionBytes + classBytes) {
		return nil
	}
	if parsed.MaxCap() > capturesMax {
		pattern = removeCaptures(parsed).String()
	}
	linear, err := unicode15.CompileRegexp(pattern)
	if err != nil {
		return nil
	}
	return &Regexp{linear: linear, linearSize: size}
}

func removeCaptures(re *syntax.Regexp) *syntax.Regexp {
	for i, operand := range re.Sub {
		re.Sub[i] = removeCaptures(operand)
	}
	if re.Op == syntax.OpCapture {
		return re.Sub[0]
	}
	return re
}

// measure estimates the instructions of re, the size of its classes, and their size if each
// instruction has its own copy.
func measure(re *syntax.Regexp) (size, classBytes, copiedBytes int64) {
	if re.Op == syntax.OpLiteral {
		return int64(len(re.Rune)), 0, 0
	}
	classBytes = 8 * int64(len(re.Rune))
	copiedBytes = classBytes
	for _, operand := range re.Sub {
		s, class, copied := measure(operand)
		size += s
		classBytes += class
		copiedBytes += copied
	}
	if re.Op == syntax.OpRepeat {
		count := int64(max(re.Min, re.Max, 1))
		size = size*count + count - int64(re.Min)
		copiedBytes *= count
	}
	return size + 1, classBytes, copiedBytes
}

// appendRE2 appends a pattern that matches the same texts in RE2.
func (e *expr) appendRE2(dst []byte) []byte {
	switch {
	case e.kind == assertion:
		return append(dst, e.text...)
	case e.kind == character && len(e.set) == 0:
		return append(dst, `[^\d\D]`...)
	case e.kind == character:
		dst = append(dst, '[')
		for _, r := range e.set {
			dst = fmt.Appendf(dst, `\x{%x}-\x{%x}`, r.low, r.high)
		}
		return append(dst, ']')
	case e.kind == repetition && e.max == unbounded:
		return fmt.Appendf(e.operands[0].appendRE2(dst), "{%d,}", e.min)
	case e.kind == repetition:
		return fmt.Appendf(e.operands[0].appendRE2(dst), "{%d,%d}", e.min, e.max)
	}
	dst = append(dst, "(?:"...)
	for i, operand := range e.operands {
		if i > 0 && e.kind == alternation {
			dst = append(dst, '|')
		}
		dst = operand.appendRE2(dst)
	}
	return append(dst, ')')
}

// A Matcher keeps its memory, and the reservation for it, from one match to the next.
type Matcher struct{ machine machine }

// NewMatcher returns a Matcher that charges its work to budget.
func NewMatcher(budget Budget) Matcher { return Matcher{machine{budget: budget}} }

// Match reports whether text, which must be smaller than 2 GiB, contains a match of re.
func (m *Matcher) Match(re *Regexp, text []byte) bool {
	budget := m.machine.budget
	if !budget.Reserve(re.linearSize * threadBytes) {
		return false
	}
	defer budget.Release(re.linearSize * threadBytes)
	switch work := int64(len(text)+1) * re.linearSize; {
	case re.linear == nil:
		return m.machine.search(re.program, text)
	case work <= untimedWorkMax:
		return budget.Spend(2+int(work/64)) && re.linear.Match(text)
	case work <= uninterruptedWorkMax:
		start := time.Now()
		isMatch := re.linear.Match(text)
		return spendSince(start, budget) && isMatch
	}
	r := &meteredReader{text: bytes.NewReader(text), budget: budget, runeWork: re.linearSize, since: time.Now()}
	isMatch := re.linear.MatchReader(r)
	return spendSince(r.since, budget) && isMatch
}

// spendSince counts at most a second, because a longer time means that the process was paused.
func spendSince(start time.Time, budget Budget) bool {
	return budget.Spend(1 + int(min(time.Since(start), time.Second)/stepDuration))
}

// A meteredReader ends its text when the budget is spent, which is the only way to stop package regexp.
type meteredReader struct {
	text           *bytes.Reader
	budget         Budget
	work, runeWork int64
	since          time.Time
}

// ReadRune charges the time of the match at intervals.
func (r *meteredReader) ReadRune() (rune, int, error) {
	if r.work += r.runeWork; r.work > uninterruptedWorkMax/8 {
		if !spendSince(r.since, r.budget) {
			return 0, 0, io.EOF
		}
		r.work, r.since = 0, time.Now()
	}
	return r.text.ReadRune()
}
