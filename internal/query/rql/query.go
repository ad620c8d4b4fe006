package rql

import (
	"cmp"
	"fmt"
)

// query parses the whole text: declarations, the from clause, the other clauses and an optional
// semicolon.
func (p *parser) query() *Query {
	q := &Query{}
	p.rejectGraphQuery()
	for p.isWord("declare") {
		q.Declarations = append(q.Declarations, p.declaration())
		p.declarations = q.Declarations
		p.rejectGraphQuery()
	}
	q.From = p.from()
	p.clauses(q)
	if p.accept(tokenSemicolon) && p.tok.kind != tokenEnd {
		p.failExpected("the end of the query")
	}
	if p.tok.kind != tokenEnd {
		p.failTrailingText(q)
	}
	return q
}

func (p *parser) rejectGraphQuery() {
	if p.isWord("with") || p.isWord("match") {
		p.fail(p.tok.pos, "graph queries (with …, match …) are not supported", "use include, load or an index that loads related documents")
	}
}

// clauseKind identifies a clause. The values are in the order in which clauses are printed. The
// last constant, clauseCount, is not a clause but the size of arrays that are indexed by kind.
type clauseKind uint8

const (
	noClause clauseKind = iota
	clauseGroupBy
	clauseWhere
	clauseOrderBy
	clauseLoad
	clauseFilter
	clauseSelect
	clauseInclude
	clauseLimit
	clauseOffset
	clauseFilterLimit
	clauseUpdate
	clauseCount
)

// clauseWords holds the first keyword of each clause, indexed by clauseKind.
var clauseWords = [clauseCount]string{
	"", "group", "where", "order", "load", "filter", "select", "include", "limit", "offset", "filter_limit", "update",
}

// clausePlaces lists the clauses that have expressions.
var clausePlaces = [clauseCount]places{
	clauseGroupBy: inCondition, clauseWhere: inCondition, clauseFilter: inCondition,
	clauseOrderBy: inOrder, clauseSelect: inSelect,
}

// clauseStartedBy returns the clause that t begins, or noClause.
func clauseStartedBy(t *token) clauseKind {
	if t.kind != tokenIdent {
		return noClause
	}
	for c := clauseGroupBy; c < clauseCount; c++ {
		if t.isWord(clauseWords[c]) {
			return c
		}
	}
	return noClause
}

// clauses parses the clauses that follow the from clause, in any order and each at most once. A
// query cannot have both a select clause and an update clause.
func (p *parser) clauses(q *Query) {
	var seen [clauseCount]Pos
	for p.err == nil {
		c := clauseStartedBy(&p.tok)
		if c == noClause && p.unreservedClause(q) {
			continue
		}
		if c == noClause {
			return
		}
		if p.subscription {
			p.checkSubscriptionClause(c)
		}
		p.checkClause(c, &seen)
		seen[c] = p.tok.pos
		p.clause(c, q)
	}
}

// unreservedClause parses having, unnest or a join if one begins at the current token. Their words are
// not keywords anywhere else, so that they can be names.
func (p *parser) unreservedClause(q *Query) bool {
	if !startsUnreservedClause(&p.tok) || p.isWord("having") && q.Having != nil {
		return false
	}
	if p.subscription {
		p.reject(p.tok.pos, "having, join or unnest", "it sends documents one by one; use load for related documents")
	}
	p.place = inCondition
	if p.acceptWord("having") {
		q.Having = p.condition()
	} else {
		q.Load = append(q.Load, p.joinItem(q.Load))
	}
	return true
}

func startsUnreservedClause(t *token) bool {
	return t.isWord("having") || t.isWord("unnest") || t.isWord("join") || t.isWord("left") || t.isWord("inner")
}

// checkClause fails if clause c is a duplicate or conflicts with an earlier clause. seen holds the
// position of each clause so far, or the zero Pos.
func (p *parser) checkClause(c clauseKind, seen *[clauseCount]Pos) {
	if first := seen[c]; first.Line != 0 {
		p.fail(p.tok.pos, fmt.Sprintf("duplicate '%s' clause; the first is at %s", clauseWords[c], first.LineColumn()),
			"use each clause only once")
	}
	conflicting := noClause
	switch c {
	case clauseSelect:
		conflicting = clauseUpdate
	case clauseUpdate:
		conflicting = clauseSelect
	}
	if first := seen[conflicting]; first.Line != 0 {
		p.fail(p.tok.pos, fmt.Sprintf("'%s' cannot be combined with '%s' at %s", clauseWords[c], clauseWords[conflicting], first.LineColumn()),
			"a query either projects its results or updates them")
	}
}

func (p *parser) clause(c clauseKind, q *Query) {
	pos := p.tok.pos
	p.allowScript = p.subscription && c == clauseWhere
	p.place = cmp.Or(clausePlaces[c], inSimple)
	if p.allowScript {
		p.place = inSimple
	}
	p.next()
	switch c {
	case clauseGroupBy:
		p.expectWord("by")
		q.GroupBy = p.groupKeys()
	case clauseWhere:
		q.Where = p.condition()
	case clauseOrderBy:
		p.expectWord("by")
		q.OrderBy = p.orderItems()
	case clauseLoad:
		q.Load = append(q.Load, p.loadItems()...)
	case clauseFilter:
		q.Filter = p.condition()
	case clauseSelect:
		q.Select = p.selectClause(pos)
	case clauseInclude:
		q.Include = p.includeItems()
	case clauseLimit, clauseOffset:
		p.paging(c, pos, q)
	case clauseFilterLimit:
		q.FilterLimit = p.countValue("filter_limit")
	case clauseUpdate:
		q.Update = p.script()
	}
}

// failTrailingText fails on text after the last clause, and suggests the clause that may have been
// meant. A misspelled keyword directly after the collection, as in "from Orders wher Total > 1",
// has been parsed as the alias, so the alias is compared with the clause keywords too.
func (p *parser) failTrailingText(q *Query) {
	hint := ""
	switch {
	case p.tok.kind == tokenIdent:
		hint = cmp.Or(afterClauseHints.lookup(p.tok.text), didYouMean(p.tok.text, clauseWords[1:]...))
	case p.last.kind == tokenIdent && p.last.text == q.From.Alias:
		hint = didYouMean(p.last.text, clauseWords[1:]...)
	}
	if hint == "" && q.From.Alias != "" {
		if h := didYouMean(q.From.Alias, clauseWords[1:]...); h != "" {
			hint = "'" + q.From.Alias + "' was read as the alias; " + h
		}
	}
	p.failExpectedWithHint("a clause or the end of the query", hint)
}
