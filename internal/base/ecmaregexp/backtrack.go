package ecmaregexp

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

type opcode uint8

const (
	opMatch          opcode = iota // ends the program or a lookaround
	opCharacter                    // consumes one character
	opSpan                         // repeats a character greedily, with one frame for all lengths
	opSplit                        // continues, and tries target if that fails
	opJump                         // continues at target
	opSave                         // stores the position in register
	opAssert                       // tests the position
	opLook                         // runs the following instructions, and continues at target
	opBackreference                // consumes the text of a group
	opStartLoop                    // clears the count in register
	opLoop                         // chooses between another iteration and target
	opStartIteration               // stores the position in register+1, and clears the loop's groups
	opEndIteration                 // counts the iteration, and continues at target
)

type instruction struct {
	*expr
	op         opcode
	isBackward bool // inside a lookbehind
	target     int
	register   int
}

// A program is a pattern for the backtracking machine. Group g has its bounds in the registers 2g and
// 2g+1, and each loop has two further registers.
type program struct {
	instructions  []instruction
	registerCount int
	savesGroups   bool // only backreferences need them
}

func newProgram(t *tree) *program {
	p := &program{registerCount: 2 * t.groupCount, savesGroups: len(t.backreferences) > 0}
	p.compile(t.root, false)
	p.emit(instruction{op: opMatch})
	return p
}

func (p *program) emit(in instruction) (pc int) {
	p.instructions = append(p.instructions, in)
	return len(p.instructions) - 1
}

// patch makes the next instruction the target of the one at pc.
func (p *program) patch(pc int) { p.instructions[pc].target = len(p.instructions) }

func (p *program) compile(e *expr, isBackward bool) {
	switch e.kind {
	case character:
		p.emit(instruction{op: opCharacter, expr: e, isBackward: isBackward})
	case backreference:
		p.emit(instruction{op: opBackreference, expr: e, isBackward: isBackward})
	case assertion:
		p.emit(instruction{op: opAssert, expr: e})
	case sequence:
		operands := slices.All(e.operands)
		if isBackward {
			operands = slices.Backward(e.operands)
		}
		for _, operand := range operands {
			p.compile(operand, isBackward)
		}
	case alternation:
		var jumps []int
		for _, operand := range e.operands[:len(e.operands)-1] {
			split := p.emit(instruction{op: opSplit})
			p.compile(operand, isBackward)
			jumps = append(jumps, p.emit(instruction{op: opJump}))
			p.patch(split)
		}
		p.compile(e.operands[len(e.operands)-1], isBackward)
		for _, jump := range jumps {
			p.patch(jump)
		}
	case capture:
		p.emitSave(2 * e.group)
		p.compile(e.operands[0], isBackward)
		p.emitSave(2*e.group + 1)
	case lookaround:
		look := p.emit(instruction{op: opLook, expr: e})
		p.compile(e.operands[0], e.isBehind)
		p.emit(instruction{op: opMatch})
		p.patch(look)
	case repetition:
		p.compileRepetition(e, isBackward)
	}
}

func (p *program) emitSave(register int) {
	if p.savesGroups {
		p.emit(instruction{op: opSave, register: register})
	}
}

func (p *program) compileRepetition(e *expr, isBackward bool) {
	if e.operands[0].kind == character && !e.isLazy {
		p.emit(instruction{op: opSpan, expr: e, isBackward: isBackward})
		return
	}
	register := p.registerCount
	p.registerCount += 2
	p.emit(instruction{op: opStartLoop, register: register})
	loop := p.emit(instruction{op: opLoop, expr: e, register: register})
	p.emit(instruction{op: opStartIteration, expr: e, register: register})
	p.compile(e.operands[0], isBackward)
	p.emit(instruction{op: opEndIteration, expr: e, register: register, target: loop})
	p.patch(loop)
}

// A frame is a choice to return to: pc, at each position from pos to lastPos. If pc is negative, the
// frame instead restores the register ^pc to pos.
type frame struct{ pc, pos, lastPos int32 }

const (
	frameBytes = 12
	unset      = -1
)

// A machine runs a program with the semantics of ECMA-262, section 22.2.2.
type machine struct {
	*program
	budget      Budget
	input       []byte
	registers   []int
	stack       []frame
	isExhausted bool
}

func (m *machine) search(p *program, input []byte) bool {
	m.program, m.input = p, input
	m.stack, m.registers = m.stack[:0], m.registers[:0]
	m.isExhausted = !m.budget.Spend(p.registerCount)
	for range p.registerCount {
		m.registers = append(m.registers, unset)
	}
	isAnchored := p.instructions[0].op == opAssert && p.instructions[0].text == "^"
	for pos := 0; !m.run(0, pos); _, pos = m.read(pos, false) {
		if pos == len(input) || isAnchored || m.isExhausted {
			return false
		}
	}
	return true
}

// run reports whether the instructions from pc lead to opMatch. If so, it discards their remaining
// choices. If not, it restores the registers.
func (m *machine) run(pc, pos int) bool {
	base := len(m.stack)
	for ok := true; ok && m.spend(1); {
		if m.instructions[pc].op == opMatch {
			kept := slices.DeleteFunc(m.stack[base:], func(f frame) bool { return f.pc >= 0 })
			m.stack = m.stack[:base+len(kept)]
			return m.spend(len(kept))
		}
		if pc, pos, ok = m.execute(pc, pos); !ok {
			pc, pos, ok = m.backtrack(base)
		}
	}
	return false
}

func (m *machine) execute(pc, pos int) (nextPC, nextPos int, ok bool) {
	ok = true
	switch in := &m.instructions[pc]; in.op {
	case opCharacter:
		r, next := m.read(pos, in.isBackward)
		return pc + 1, next, in.set.contains(r)
	case opSpan:
		pos, ok = m.consumeSpan(pc, pos)
	case opBackreference:
		pos, ok = m.consumeGroup(in, pos)
	case opSplit:
		m.push(in.target, pos, pos)
	case opJump:
		return in.target, pos, true
	case opSave:
		m.store(in.register, pos)
	case opAssert:
		ok = m.holds(in.text, pos)
	case opLook:
		return in.target, pos, m.run(pc+1, pos) != in.isNegated
	case opStartLoop:
		m.store(in.register, 0)
	case opLoop:
		switch count := m.registers[in.register]; {
		case count < in.min:
		case count == in.max:
			return in.target, pos, true
		case in.isLazy:
			m.push(pc+1, pos, pos)
			return in.target, pos, true
		default:
			m.push(in.target, pos, pos)
		}
	case opStartIteration:
		m.store(in.register+1, pos)
		for register := 2 * in.group; m.savesGroups && register < 2*in.groupEnd && m.spend(1); register++ {
			m.store(register, unset)
		}
	case opEndIteration: // An optional iteration must not be empty.
		count := m.registers[in.register]
		if count < in.min || in.max != unbounded {
			m.store(in.register, count+1)
		}
		return in.target, pos, count < in.min || pos != m.registers[in.register+1]
	case opMatch:
	}
	return pc + 1, pos, ok
}

// backtrack returns the latest choice above base.
func (m *machine) backtrack(base int) (pc, pos int, ok bool) {
	for len(m.stack) > base {
		f := m.stack[len(m.stack)-1]
		m.stack = m.stack[:len(m.stack)-1]
		if f.pc < 0 {
			m.registers[^f.pc] = int(f.pos)
			continue
		}
		if f.pos != f.lastPos {
			_, next := m.read(int(f.pos), f.lastPos < f.pos)
			m.push(int(f.pc), next, int(f.lastPos))
		}
		return int(f.pc), int(f.pos), true
	}
	return 0, 0, false
}

func (m *machine) consumeSpan(pc, pos int) (end int, ok bool) {
	in := &m.instructions[pc]
	count, shortest, previous := 0, pos, pos
	for count < in.max {
		r, next := m.read(pos, in.isBackward)
		if !in.operands[0].set.contains(r) {
			break
		}
		previous, pos = pos, next
		if count++; count == in.min {
			shortest = pos
		}
	}
	if count > in.min {
		m.push(pc+1, previous, shortest)
	}
	return pos, m.spend(count) && count >= in.min
}

func (m *machine) consumeGroup(in *instruction, pos int) (end int, ok bool) {
	a, b := m.registers[2*in.group], m.registers[2*in.group+1]
	if a == unset || b == unset {
		return pos, true
	}
	text := m.input[min(a, b):max(a, b)]
	m.spend(len(text) / 64)
	if in.isBackward {
		return pos - len(text), bytes.HasSuffix(m.input[:pos], text)
	}
	return pos + len(text), bytes.HasPrefix(m.input[pos:], text)
}

func (m *machine) holds(assertion string, pos int) bool {
	switch assertion {
	case "^":
		return pos == 0
	case "$":
		return pos == len(m.input)
	}
	before, _ := m.read(pos, true)
	after, _ := m.read(pos, false)
	isBoundary := wordCharacters.contains(before) != wordCharacters.contains(after)
	return isBoundary == (assertion == `\b`)
}

// read returns the character next to pos, or -1 at the end of the input, and the position beyond it.
func (m *machine) read(pos int, isBackward bool) (r rune, next int) {
	switch {
	case isBackward && pos > 0:
		r, size := utf8.DecodeLastRune(m.input[:pos])
		return r, pos - size
	case !isBackward && pos < len(m.input):
		r, size := utf8.DecodeRune(m.input[pos:])
		return r, pos + size
	}
	return -1, pos
}

func (m *machine) store(register, value int) {
	if old := m.registers[register]; old != value {
		m.push(^register, old, 0)
		m.registers[register] = value
	}
}

func (m *machine) push(pc, pos, lastPos int) {
	if n := len(m.stack); n == cap(m.stack) {
		added := max(n, 16)
		if !m.budget.Reserve(int64(added) * frameBytes * 3 / 2) { // The old stack exists during the copy.
			m.isExhausted = true
			return
		}
		m.stack = append(make([]frame, 0, n+added), m.stack...)
	}
	m.stack = append(m.stack, frame{int32(pc), int32(pos), int32(lastPos)})
}

func (m *machine) spend(steps int) bool {
	m.isExhausted = m.isExhausted || !m.budget.Spend(steps)
	return !m.isExhausted
}
