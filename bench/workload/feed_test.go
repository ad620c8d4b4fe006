package workload

import (
	"fmt"
	"testing"
)

// listFeed is a Feed that delivers a fixed list of order numbers.
type listFeed []uint64

func (listFeed) Load(uint64) error { return nil }
func (listFeed) Close() error      { return nil }

func (f listFeed) Read(_ uint64, _ bool, each func(string)) error {
	for _, n := range f {
		each(fmt.Sprintf("%016x", n))
	}
	return nil
}

// The three invalid feeds lack the last order, swap the last two, and have one order too many.
func TestReadTenths_RequiresEachOrderOnceInSequence(t *testing.T) {
	if marks, err := readTenths(listFeed{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, 10, false); err != nil || marks[10].Before(marks[0]) {
		t.Errorf("readTenths(1 to 10) = %v, %v, want ascending times and no error", marks, err)
	}
	for _, feed := range []listFeed{{1, 2, 3, 4, 5, 6, 7, 8, 9}, {1, 2, 3, 4, 5, 6, 7, 8, 10, 9}, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}} {
		if _, err := readTenths(feed, 10, false); err == nil {
			t.Errorf("readTenths(%v) succeeded, want an error", feed)
		}
	}
}
