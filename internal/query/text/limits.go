package text

// TermBytesMax is the maximum length of a term, so that it fits in a tree key. Longer words are
// truncated, both in indexed text and in searches. The limit does not apply to Keyword and
// LowerCaseKeyword, whose terms are whole values.
const TermBytesMax = 255

// gramCharsMax is the maximum length of an n-gram, so that a token never produces more than about
// 8,000 of them.
const gramCharsMax = 32

// RecipeBytesMax is the maximum size of a recipe as JSON, enough for a few thousand stop words. An
// index stores the recipe for each field that uses it.
const RecipeBytesMax = 32 << 10

// filtersMax is the maximum number of filters in a recipe. Every token passes through all of them.
const filtersMax = 16
