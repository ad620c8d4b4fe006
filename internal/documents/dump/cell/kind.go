package cell

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Kinds is a set of cell kinds. A kind describes what a cell's text looks like.
type Kinds uint64

// The kinds, most of them with examples of their cells. A cell has one kind, and may additionally
// have Quoted. Only a PostgreSQL array may have several: one for each kind of its elements, and
// MultiElement.
const (
	Word   Kinds = 1 << iota // none of the others
	Quoted                   // set by callers: the cell has quotes that it does not need
	// set by callers: digits in a column whose name suggests codes, such as postal codes, not
	// quantities
	Code

	LeadingZero // 01234
	LongDigits  // 16 digits or more, which clients that use floating point would round
	Exponent    // 1E5, which may be a code

	Integer       // -12
	Fraction      // 3.25, 1e-07: the point is the decimal separator
	PointOrGroup  // 1.234: the point may separate decimals or thousands
	CommaOrGroup  // 1,234: the comma may separate decimals or thousands
	CommaFraction // 3,25 and 1.234,5: the comma is the decimal separator
	PointGroups   // 1.234.567
	CommaGroups   // 1,234.5 and 1,234,567
	SpaceGroups   // 1 234 and 1'234
	Amount        // $5, (5.00), 5-, .5: other notations of numbers, which AppendAmount accepts
	NotANumber    // NaN, Infinity, -Infinity

	Boolean      // true, false
	SheetBoolean // TRUE, False, WAHR: as spreadsheets write booleans in various languages
	LetterT      // t, as PostgreSQL writes true
	LetterF      // f, as PostgreSQL writes false

	ISODate       // 2024-01-31, 2024-01-31T10:00:00Z
	SQLTime       // 2024-01-31 10:00:00
	PostgresTime  // 2024-01-31 10:00:00+02
	InfiniteTime  // infinity, -infinity
	DayFirst      // 31/01/2024
	MonthFirst    // 01/31/2024
	AmbiguousDate // 01/02/2024
	SpelledDate   // 2024/01/31, 31 Jan 2024: not ISO 8601, but the notation shows which part is the month

	JSONContainer // a JSON array or object
	EmptyBraces   // {}, which is a JSON object or a PostgreSQL array
	JSONString    // "12", with the quotes

	NumberArray  // {1,2}
	BooleanArray // {t,f}
	TextArray    // {a,b}
	NullArray    // {NULL}
	MultiElement // the array has a comma, so it is not a {placeholder}

	Bytea // \xdeadbeef, as PostgreSQL writes binary data
	Null  // null
	Blank // spaces only
)

// Sets of kinds.
const (
	// LocaleDates are the kinds of dates whose notation depends on the locale.
	LocaleDates = DayFirst | MonthFirst | AmbiguousDate | SpelledDate
	Dates       = ISODate | SQLTime | PostgresTime | LocaleDates
	Booleans    = Boolean | SheetBoolean
	Arrays      = NumberArray | BooleanArray | TextArray | NullArray | MultiElement
	// JSONNumbers are the kinds that are valid JSON numbers as they are.
	JSONNumbers = Integer | Fraction | PointOrGroup | LongDigits | Exponent
	// FormattedNumbers are the kinds of numbers that are formatted for display.
	FormattedNumbers = CommaOrGroup | CommaFraction | PointGroups | CommaGroups | SpaceGroups | Amount
)

// Has reports whether k and other have a kind in common.
func (k Kinds) Has(other Kinds) bool { return k&other != 0 }

// IsSubsetOf reports whether k is a non-empty subset of other.
func (k Kinds) IsSubsetOf(other Kinds) bool { return k != 0 && k&^other == 0 }

// Classifier classifies cells, and holds reusable buffers. The zero value is ready to use.
type Classifier struct {
	parser  jsondoc.Parser
	scratch []byte
}

// Classify returns the kind of a non-empty cell. Surrounding spaces are ignored.
func (c *Classifier) Classify(cell []byte) Kinds {
	cell = Trim(cell)
	if len(cell) == 0 {
		return Blank
	}
	switch first := cell[0]; {
	case first == '[' || first == '{' || first == '"':
		return c.classifyDelimited(cell)
	case first == '\\':
		if hex, ok := bytes.CutPrefix(cell, []byte(`\x`)); ok && len(bytes.Trim(hex, "0123456789abcdef")) == 0 {
			return Bytea
		}
		return Word
	case isLetter(first):
		return classifyWord(cell)
	}
	if kind := classifyJSONNumber(cell); kind != 0 {
		return kind
	}
	if len(cell) > dateOrNumberBytesMax {
		return Word
	}
	if d, ok := parseDate(cell); ok {
		return d.kind
	}
	if kind := classifyFormatted(cell); kind != 0 {
		return kind
	}
	return classifyWord(cell)
}

// dateOrNumberBytesMax exceeds the length of any date or formatted number.
const dateOrNumberBytesMax = 48

// classifyWord returns the kind of a keyword such as null or TRUE, or of a date that starts with
// the name of a month. For any other cell it returns Word.
func classifyWord(cell []byte) Kinds {
	switch string(cell) {
	case "null":
		return Null
	case "true", "false":
		return Boolean
	case "TRUE", "FALSE", "True", "False", "WAHR", "FALSCH", "VRAI", "FAUX", "VERDADERO", "FALSO":
		return SheetBoolean
	case "t":
		return LetterT
	case "f":
		return LetterF
	case "NaN", "Infinity", "-Infinity":
		return NotANumber
	case "infinity", "-infinity":
		return InfiniteTime
	}
	if len(cell) >= len("May 1 2024") && len(cell) <= dateOrNumberBytesMax && parseMonth(cell[:3]) != 0 {
		if d, ok := parseDate(cell); ok {
			return d.kind
		}
	}
	return Word
}

// classifyDelimited returns the kind of a cell that starts with a bracket, a brace or a quote.
func (c *Classifier) classifyDelimited(cell []byte) Kinds {
	switch {
	case string(cell) == "{}":
		return EmptyBraces
	case c.IsJSON(cell):
		if cell[0] == '"' {
			return JSONString
		}
		return JSONContainer
	case cell[0] == '{':
		return classifyArray(cell)
	}
	return Word
}

// IsJSON reports whether a cell is a JSON value without surrounding white space.
func (c *Classifier) IsJSON(cell []byte) bool {
	if len(cell) == 0 {
		return false
	}
	switch first := cell[0]; {
	case first == 't', first == 'f', first == 'n':
		return string(cell) == "true" || string(cell) == "false" || string(cell) == "null"
	case isDigit(first), first == '-':
		if bytes.IndexByte(cell, ':') >= 0 || bytes.IndexByte(cell, ' ') >= 0 { // A syntax error is slow.
			return false
		}
	case first == '"', first == '[', first == '{':
	default:
		return false
	}
	if last := cell[len(cell)-1]; last == ' ' || last == '\t' || last == '\n' || last == '\r' {
		return false
	}
	const reusedBufferBytesMax = 4 << 20 // larger buffers are released
	doc, err := c.parser.Append(c.scratch[:0], cell)
	if c.scratch = doc; cap(doc) > reusedBufferBytesMax {
		*c = Classifier{}
	}
	return err == nil
}

// Trim returns a cell without surrounding spaces.
func Trim(cell []byte) []byte {
	for len(cell) > 0 && cell[0] == ' ' {
		cell = cell[1:]
	}
	for len(cell) > 0 && cell[len(cell)-1] == ' ' {
		cell = cell[:len(cell)-1]
	}
	return cell
}

// ParseBoolean parses the words and digits that CSV files use for true and false, ignoring case.
func ParseBoolean(cell []byte) (value, ok bool) {
	switch string(bytes.ToLower(cell)) {
	case "true", "t", "yes", "y", "on", "1", "wahr", "vrai", "verdadero":
		return true, true
	case "false", "f", "no", "n", "off", "0", "falsch", "faux", "falso":
		return false, true
	}
	return false, false
}

// UnwrapFormula extracts the text from a formula such as ="01234", which keeps a spreadsheet from
// converting that text. For any other cell, it returns the cell unchanged and false.
func UnwrapFormula(cell []byte) (text []byte, ok bool) {
	if len(cell) < len(`=""`) || cell[0] != '=' || cell[1] != '"' || cell[len(cell)-1] != '"' {
		return cell, false
	}
	text = cell[2 : len(cell)-1]
	quotes := bytes.Count(text, []byte(`"`))
	if quotes == 0 {
		return text, true
	}
	if 2*bytes.Count(text, []byte(`""`)) != quotes {
		return cell, false // an expression such as ="a"&"b", not one constant
	}
	return bytes.ReplaceAll(text, []byte(`""`), []byte(`"`)), true
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func countDigits(b []byte) int {
	for i, c := range b {
		if !isDigit(c) {
			return i
		}
	}
	return len(b)
}
