package rql

// TextBytesMax is the maximum length of a query, enough for a list of about 100,000 IDs. Longer
// lists belong in a parameter.
const TextBytesMax = 4 << 20

// SubscriptionBytesMax is the maximum length of a subscription's query. It is lower than
// TextBytesMax because every server of the cluster keeps the query in memory, and each of its
// conditions may be parsed twice: as RQL and then as JavaScript.
const SubscriptionBytesMax = 256 << 10

// ScriptConditionsMax is the maximum number of conditions in a subscription that run JavaScript.
// Each is compiled to a separate program that contains all declared functions. Expressions joined
// by && or || count as one condition.
const ScriptConditionsMax = 64

// DepthMax is the maximum nesting depth of parentheses, operators and function calls. It bounds the
// recursion of parsing, printing and planning.
const DepthMax = 128

// excerptCharsMax is the maximum number of characters that Excerpt shows on each side of the
// position of an error, so that the line fits a terminal.
const excerptCharsMax = 60

// tokenCharsMax is the maximum number of characters of a token that an error message quotes.
const tokenCharsMax = 32

// JoinsMax is the maximum number of join and unnest clauses together. Each multiplies the rows.
const JoinsMax = 8

// durationAmountMax keeps the amount of a duration far from overflowing in any unit.
const durationAmountMax = 999_999_999_999
