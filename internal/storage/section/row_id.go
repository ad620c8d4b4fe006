package section

import (
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// RowID identifies a row by its page number and slot: the low 10 bits (slotBits) hold the slot, and
// the other bits the page number. It is valid until the row is deleted or moves to another page.
//
// Zero is never a valid ID, because page zero holds no rows. The IDs of deleted rows are reused.
type RowID uint64

func rowID(no page.No, slot int) RowID { return RowID(uint64(no)<<slotBits | uint64(slot)) }

// Page returns the number of the row's data page.
func (id RowID) Page() page.No { return page.No(id >> slotBits) }

// Slot returns the index of the row's slot in its page, counting from 0.
func (id RowID) Slot() int { return int(id & (1<<slotBits - 1)) }

// String returns the page and slot, as in "17:3".
func (id RowID) String() string {
	return fmt.Sprintf("%v:%s", id.Page(), strconv.Itoa(id.Slot()))
}
