package rql

import "fmt"

// Pos is a position in a query text. Off is a byte offset from 0. Line and Col count from 1, and
// Col counts code points.
//
// Each node of the syntax tree embeds the Pos of its first token.
type Pos struct {
	Off, Line, Col int
}

// Position returns p. Nodes inherit this method by embedding Pos.
func (p Pos) Position() Pos { return p }

// LineColumn formats the position as in "line 1, column 19".
func (p Pos) LineColumn() string { return fmt.Sprintf("line %d, column %d", p.Line, p.Col) }
