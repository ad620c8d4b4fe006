package condition_test

import (
	"fmt"
	"testing"
)

func TestHolds_Search(t *testing.T) {
	check := newChecker(t, `{"Notes":"The grey heron, seen at dawn by O'Neil","Tags":["red fox","Fox in Boots",7],"Box":{"a":"hidden words"},"At":"2024-03-08T10:00:00Z","None":null}`)
	check(yes, "search(Notes, 'HERON') and search(Notes, 'owl heron') and search(Notes, 'owl heron', or)")
	check(no, "search(Notes, 'owl heron', and) or search(Notes, 'owl')")
	check(yes, "search(Notes, 'dawn the heron', and)") // the stop word is ignored
	check(no, "search(Notes, 'the') or search(Notes, '') or search(Notes, 'the', and) or search(None, '*')")
	check(yes, "search(Notes, 'her*') and search(Notes, '*awn') and search(Notes, '*ero*') and search(Notes, '*')")
	check(no, "search(Notes, '*her') or search(Notes, 'ero*')")
	check(yes, "search(Notes, $p)", `{"p":"\"grey heron\""}`)
	// "by" and "at" are both stop words, and each leaves a position gap
	check(yes, "search(Notes, $p)", `{"p":"\"seen by dawn\""}`)
	check(no, "search(Notes, $p)", `{"p":"\"heron grey\""}`)
	check(no, "search(Notes, $p)", `{"p":"\"seen dawn\""}`)
	// the words may be in different values of the field
	check(yes, "search(Tags, 'boots red', and) and search(Tags, '7')")
	check(no, "search(Tags, $p)", `{"p":"\"red fox boots\""}`)
	check(no, "search(Tags, $p)", `{"p":"\"fox fox\""}`) // a phrase must be within one value
	check(yes, "search(Box, 'hidden') and search(At, '2024-03-08T10')")
}

// The last argument of proximity(…) is the slop of a phrase. As in an index, stop words do not count,
// and the strings of an array follow each other.
func TestHolds_Proximity(t *testing.T) {
	check := newChecker(t, `{"Notes":["fox of red, hen, one","two three hen fox"]}`)
	for words, slop := range map[string]int{"red fox": 2, "fox red one": 1, "fox hen": 1, "fox fox": 6} {
		check(yes, fmt.Sprintf("proximity(search(Notes, '%s'), %d)", words, slop))
		check(no, fmt.Sprintf("proximity(search(Notes, '%s'), %d)", words, slop-1))
	}
	check(yes, "proximity(search(Notes, 'hen fox'), 0) and proximity(search(Notes, 'fox of red'), 0)")
	check(no, "proximity(search(Notes, 'red red'), 100)")
	check(no, "proximity(search(Notes, 'owl fox'), 100) or proximity(search(Notes, 'the'), 100)")
}

// The last argument of fuzzy(…) is the minimum similarity, which is 1 minus the edit distance
// divided by the length of the shorter text. "three hause" is two edits away from the 10 characters
// of "tree house", so their similarity is exactly 0.8.
func TestHolds_Fuzzy(t *testing.T) {
	check := newChecker(t, `{"Name":["Tree house",null],"N":12}`)
	check(yes, "fuzzy(Name = 'three hause', 0.8) and exact(fuzzy(Name = 'Tree house', 1)) and fuzzy(N = '13', 0.5)")
	check(no, "fuzzy(Name = 'three hause', 0.81) or fuzzy(Name = 'tree', 0.5) or exact(fuzzy(Name = 'tree house', 1))")
}
