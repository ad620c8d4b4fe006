package metrics

import "time"

// Concat joins histories, without a limit on the age of samples. It drops a sample that is not later
// than the preceding one. The latest snapshot of the result is its last sample.
func Concat(parts ...*History) *History {
	h := &History{tracks: map[Name]map[Labels]track{}}
	var last time.Time
	for _, part := range parts {
		part = part.extract(Selection{After: last})
		if len(part.times) == 0 {
			continue
		}
		h.appendTracks(part)
		h.times = append(h.times, part.times...)
		last = h.times[len(h.times)-1]
	}
	return h.Until(last)
}

// appendTracks appends the changes of part, a result of extract whose samples follow all of h.
func (h *History) appendTracks(part *History) {
	first := part.times[0]
	for name, tracks := range h.tracks {
		for labels, t := range tracks {
			if part.tracks[name][labels].changeAt(first) < 0 {
				t.add(first, 0, detail{absent: true})
				tracks[labels] = t
			}
		}
	}
	for name, tracks := range part.tracks {
		if h.tracks[name] == nil {
			h.tracks[name] = map[Labels]track{}
		}
		for labels, source := range tracks {
			t := h.tracks[name][labels]
			for _, c := range source.changes {
				t.add(time.Unix(0, max(c.unixNano, first.UnixNano())), c.value, c.details())
			}
			h.tracks[name][labels] = t
		}
	}
}
