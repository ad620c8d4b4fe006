package condition

// PatternBytesMax limits the length of a regex(…) pattern. Matching takes time proportional to the
// length of the pattern times the length of the text.
const PatternBytesMax = 1000

// FuzzyBytesMax limits the length of the text in fuzzy(…). Comparing two strings takes time
// proportional to the product of their lengths.
const FuzzyBytesMax = 255

// ProximityBytesMax limits the length of the text in proximity(…) to about 150 words. Each word is
// searched for in each value.
const ProximityBytesMax = 1000
