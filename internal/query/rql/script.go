package rql

import "github.com/rookerydb/rookery/internal/query/javascript"

// Script is a JavaScript block in a query, including its braces. Its brackets are balanced, and its
// strings, template literals and comments are closed. Only the script engine checks whether it is
// valid JavaScript.
type Script struct {
	Pos
	Text string
}

// script parses a JavaScript block. The current token is its opening brace, and the lexer is just
// past that brace.
//
// To find the line and column of an error, script moves the lexer to it. The lexer cannot move
// back, so an error at the opening brace takes the position of the current token instead.
func (p *parser) script() *Script {
	if p.tok.kind != tokenOpenBrace {
		p.failExpected("'{'")
		return nil
	}
	start := p.tok.pos.Off
	end, errOff, msg := endOfBlock(p.lex.text[start:])
	end, errOff = start+end, start+errOff
	if msg != "" {
		p.lex.moveTo(max(p.lex.pos.Off, errOff))
		pos := p.tok.pos
		if errOff >= p.tok.end {
			pos = p.lex.pos
		}
		p.fail(pos, msg, "")
		return nil
	}
	script := &Script{Pos: p.tok.pos, Text: p.lex.text[p.tok.pos.Off:end]}
	p.lex.moveTo(end)
	p.next()
	return script
}

// endOfBlock returns the offset after the block at the start of text. If the block is malformed, it
// returns the offset of the error and a message instead.
func endOfBlock(text string) (end, errOff int, msg string) {
	for s := javascript.NewScanner(text); ; {
		t := s.Next()
		bracket, open := s.InnermostBracket()
		switch {
		case t.Invalid:
			return 0, t.Off, invalidTokenMessage(t, bracket)
		case !open:
			return t.Off + len(t.Text), 0, ""
		case t.Kind == javascript.End && bracket.Close == '`':
			return 0, bracket.Off, "this template is not closed"
		case t.Kind == javascript.End:
			return 0, bracket.Off, "this bracket is not closed; expected '" + string(rune(bracket.Close)) + "'"
		}
	}
}

// invalidTokenMessage returns the error message for the invalid token t. bracket is the innermost
// open bracket. The scanner reports an unclosed block comment as an invalid token of kind End.
func invalidTokenMessage(t javascript.Token, bracket javascript.Bracket) string {
	switch t.Kind {
	case javascript.End:
		return "this comment is not closed"
	case javascript.String:
		return "this string is not closed on its line"
	case javascript.Regexp:
		return "this regular expression is not closed on its line"
	default:
		return "'" + t.Text + "' does not match the open bracket; expected '" + string(rune(bracket.Close)) + "'"
	}
}
