// Package lucene translates the text of lucene(field, text) into an index query.
//
// The syntax follows Lucene's classic query parser (lucene.apache.org, queryparsersyntax): terms,
// "phrases", wild*cards, [a TO b], fuzzy~0.7, boosts^2, AND, OR, NOT, +, - and parentheses. All
// clauses apply to one field. Start at Parse. Its result may contain a Phrase or a Word, which the
// caller must rewrite once it has the index.
package lucene
