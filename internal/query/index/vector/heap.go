package vector

// A maxHeap orders values by descending score.
type maxHeap[T any] []scored[T]

type scored[T any] struct {
	score float32
	value T
}

// init establishes the heap order after elements were appended.
func (h maxHeap[T]) init() {
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.siftDown(i)
	}
}

func (h *maxHeap[T]) push(score float32, value T) {
	*h = append(*h, scored[T]{score, value})
	for s, i := *h, len(*h)-1; i > 0 && s[(i-1)/2].score < score; i = (i - 1) / 2 {
		s[i], s[(i-1)/2] = s[(i-1)/2], s[i]
	}
}

func (h *maxHeap[T]) pop() T {
	s := *h
	top := s[0].value
	s[0] = s[len(s)-1]
	*h = s[:len(s)-1]
	h.siftDown(0)
	return top
}

func (h maxHeap[T]) siftDown(i int) {
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].score > h[child].score {
			child++
		}
		if h[i].score >= h[child].score {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}
