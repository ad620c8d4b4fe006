package geo

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Parse parses a shape in WKT (OGC 06-103r4, section 7): POINT (30 10), LINESTRING, POLYGON, their
// MULTI forms, and GEOMETRYCOLLECTION. It also accepts the common extensions ENVELOPE (minX, maxX,
// maxY, minY) and CIRCLE (x y d=radius). The longitude comes first. Keywords are case-insensitive,
// and coordinates after the first two are ignored. The error is of kind fault.Invalid.
func Parse(text string) (*Shape, error) {
	p := parser{text: text}
	var s Shape
	p.shape(&s, 0)
	if p.skipSpace(); p.err == nil && p.pos < len(p.text) {
		p.fail("unexpected text after the shape")
	}
	if p.err == nil && len(s.parts) == 0 {
		p.fail("the shape is empty")
	}
	if p.err != nil {
		return nil, p.err
	}
	return &s, nil
}

// depthMax limits the nesting of geometry collections.
const depthMax = 16

type parser struct {
	text string
	pos  int
	err  error // the first error; once it is set, the parser does nothing
}

func (p *parser) fail(msg string) {
	if p.err == nil {
		p.err = fault.Errorf(fault.Invalid, "shape, character %d: %s", p.pos+1, msg)
	}
}

func (p *parser) skipSpace() {
	for p.pos < len(p.text) && strings.IndexByte(" \t\r\n", p.text[p.pos]) >= 0 {
		p.pos++
	}
}

// accept consumes c if it comes next, and reports whether it did.
func (p *parser) accept(c byte) bool {
	if p.skipSpace(); p.err != nil || p.pos == len(p.text) || p.text[p.pos] != c {
		return false
	}
	p.pos++
	return true
}

func (p *parser) expect(c byte) {
	if !p.accept(c) {
		p.fail("expected " + string(rune(c)))
	}
}

// list parses comma-separated items in parentheses.
func (p *parser) list(item func()) {
	p.expect('(')
	for p.err == nil {
		if item(); !p.accept(',') {
			break
		}
	}
	p.expect(')')
}

// word consumes ASCII letters and returns them in upper case.
func (p *parser) word() string {
	p.skipSpace()
	start := p.pos
	for p.pos < len(p.text) && (p.text[p.pos]|0x20)-'a' < 26 {
		p.pos++
	}
	return unicode15.ToUpper(p.text[start:p.pos])
}

// shape parses one shape and appends its parts to s. depth is the number of geometry collections
// around it. The keyword may be followed by EMPTY, which adds no parts, or by Z, M or ZM, which
// announce additional coordinates and are ignored.
func (p *parser) shape(s *Shape, depth int) {
	if depth > depthMax {
		p.fail("collections are nested too deeply")
		return
	}
	start := p.pos
	kind := p.word()
	before := p.pos
	if next := p.word(); next == "EMPTY" {
		return
	} else if next != "Z" && next != "M" && next != "ZM" {
		p.pos = before
	}
	add := func(next part) { s.parts = append(s.parts, next) }
	switch kind {
	case "POINT":
		p.list(func() { add(part{points: []Point{p.point()}}) })
	case "MULTIPOINT":
		p.list(func() {
			if p.accept('(') {
				add(part{points: []Point{p.point()}})
				p.expect(')')
				return
			}
			add(part{points: []Point{p.point()}})
		})
	case "LINESTRING":
		add(part{points: p.lineString()})
	case "MULTILINESTRING":
		p.list(func() { add(part{points: p.lineString()}) })
	case "POLYGON":
		add(p.polygon())
	case "MULTIPOLYGON":
		p.list(func() { add(p.polygon()) })
	case "GEOMETRYCOLLECTION":
		p.list(func() { p.shape(s, depth+1) })
	case "ENVELOPE":
		add(p.envelope())
	case "CIRCLE", "BUFFER":
		add(p.circle())
	default:
		p.pos = start
		p.fail("expected a shape type, such as POINT or POLYGON")
	}
}

func (p *parser) number() float64 {
	p.skipSpace()
	start := p.pos
	for p.pos < len(p.text) && strings.IndexByte("+-.0123456789eE", p.text[p.pos]) >= 0 {
		p.pos++
	}
	n, err := strconv.ParseFloat(p.text[start:p.pos], 64)
	if err != nil {
		p.pos = start
		p.fail("expected a number")
	}
	return n
}

// point parses two coordinates and skips any further ones.
func (p *parser) point() Point {
	at := Point{p.number(), p.number()}
	for p.skipSpace(); p.err == nil && p.pos < len(p.text) && strings.IndexByte("+-.0123456789", p.text[p.pos]) >= 0; p.skipSpace() {
		p.number()
	}
	return at
}

func (p *parser) lineString() (points []Point) {
	p.list(func() { points = append(points, p.point()) })
	if len(points) < 2 {
		p.fail("a line must have at least two points")
	}
	return points
}

func (p *parser) polygon() part {
	var rings [][]Point
	p.list(func() {
		ring := p.lineString()
		if p.err == nil && (len(ring) < 4 || !nearlyEqual(ring[0], ring[len(ring)-1])) {
			p.fail("a polygon must end at its first point and have at least three other points")
		}
		rings = append(rings, ring)
	})
	if p.err != nil {
		return part{}
	}
	return part{points: rings[0], isPolygon: true, holes: rings[1:]}
}

func (p *parser) envelope() part {
	p.expect('(')
	var n [4]float64
	for i := range n {
		if n[i] = p.number(); i < 3 {
			p.expect(',')
		}
	}
	p.expect(')')
	minX, maxX, maxY, minY := n[0], n[1], n[2], n[3]
	box := Box{minX, minY, maxX, maxY}.part()
	box.wrapsEast = minX > maxX && minX-maxX < 360
	if minX < maxX { // add midpoints, so that SplitAtAntimeridian does not treat a wide box as crossing the antimeridian
		middle := (minX + maxX) / 2
		box.points = slices.Insert(box.points, 3, Point{middle, maxY})
		box.points = slices.Insert(box.points, 1, Point{middle, minY})
	}
	return box
}

// circle parses the arguments of CIRCLE or of its synonym BUFFER: (x y d=radius). A comma may
// follow y, and "d=" may be omitted or written as "distance=".
func (p *parser) circle() part {
	p.expect('(')
	center := Point{p.number(), p.number()}
	p.accept(',')
	if name := p.word(); name == "D" || name == "DISTANCE" {
		p.expect('=')
	}
	radius := p.number()
	if p.err == nil && radius < 0 {
		p.fail("a radius must not be negative")
	}
	p.expect(')')
	return part{points: []Point{center}, isCircle: true, radius: radius}
}
