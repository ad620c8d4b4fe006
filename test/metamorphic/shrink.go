package metamorphic

import "slices"

// shrink returns a shorter script for which fails still holds. It removes ever smaller runs of
// steps, as in delta debugging, until no single step can be removed.
func shrink(s script, fails func(script) bool) script {
	for size := max(len(s.steps)/2, 1); ; size = (size + 1) / 2 {
		before := len(s.steps)
		for end := before; end > 0; end -= size {
			candidate := s
			candidate.steps = slices.Concat(s.steps[:max(end-size, 0)], s.steps[end:])
			if fails(candidate) {
				s = candidate
			}
		}
		if size == 1 && len(s.steps) == before {
			return s
		}
	}
}
