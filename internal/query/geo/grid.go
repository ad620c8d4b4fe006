package geo

import (
	"cmp"
	"math"
	"slices"
)

// gridBits is the number of times that a grid halves each side. On the Earth, the smallest cells
// are about 2 cm wide.
const gridBits = 31

// Grid is a quadtree over a box: each cell is divided into four smaller cells. A point outside the
// box is clamped to its border.
type Grid struct{ Box Box }

// EarthGrid returns the grid of all longitudes and latitudes.
func EarthGrid() Grid { return Grid{Box{-180, -90, 180, 90}} }

// Cell is a grid cell at any level.
type Cell struct {
	First uint64 // number of the first leaf cell that it contains
	Level int    // 0 is the whole grid, and 31 is a leaf cell
}

// Last returns the number of the last leaf cell in c.
func (c Cell) Last() uint64 { return c.First | (1<<(2*(gridBits-c.Level)) - 1) }

// Parent returns the cell at the given level that contains c.
func (c Cell) Parent(level int) Cell {
	return Cell{c.First &^ (1<<(2*(gridBits-level)) - 1), level}
}

// LeafCellAt returns the number of the leaf cell that contains p. The number is a Morton code,
// which interleaves the bits of both coordinates (Morton, 1966).
func (g Grid) LeafCellAt(p Point) uint64 {
	return spreadBits(cellIndex(p.X, g.Box.MinX, g.Box.MaxX))<<1 | spreadBits(cellIndex(p.Y, g.Box.MinY, g.Box.MaxY))
}

// cellIndex returns the position of the leaf cell that contains v, on an axis that runs from low to
// high. Values outside the axis are clamped.
func cellIndex(v, low, high float64) uint64 {
	const cells = 1 << gridBits
	i := math.Floor((v - low) / (high - low) * cells)
	return uint64(min(cells-1, max(0, i)))
}

// spreadBits inserts a zero bit before each bit of v.
func spreadBits(v uint64) uint64 {
	for _, step := range [...]struct {
		shift uint
		mask  uint64
	}{{16, 0x0000FFFF0000FFFF}, {8, 0x00FF00FF00FF00FF}, {4, 0x0F0F0F0F0F0F0F0F}, {2, 0x3333333333333333}, {1, 0x5555555555555555}} {
		v = (v | v<<step.shift) & step.mask
	}
	return v
}

// CellsAround returns at most four cells that together cover b, none much larger than b.
func (g Grid) CellsAround(b Box) []Cell {
	low, high := Point{b.MinX, b.MinY}, Point{b.MaxX, b.MaxY}
	extent := max(cellIndex(high.X, g.Box.MinX, g.Box.MaxX)-cellIndex(low.X, g.Box.MinX, g.Box.MaxX),
		cellIndex(high.Y, g.Box.MinY, g.Box.MaxY)-cellIndex(low.Y, g.Box.MinY, g.Box.MaxY))
	level := gridBits
	for level > 0 && extent >= 1<<(gridBits-level) {
		level--
	}
	var cells []Cell
	for _, corner := range []Point{low, {high.X, low.Y}, {low.X, high.Y}, high} {
		if c := (Cell{g.LeafCellAt(corner), gridBits}).Parent(level); !slices.Contains(cells, c) {
			cells = append(cells, c)
		}
	}
	return cells
}

// coverCellsMax is the number of cells at which Cover stops subdividing. More cells cover less area
// outside the shape, but each costs a range scan.
const coverCellsMax = 24

// Cover returns disjoint cells that together cover all boxes, sorted by number. Starting with the
// whole grid, it subdivides the cells that overlap a box without being inside one, until none is
// left or there are coverCellsMax cells.
//
// The boxes are first expanded by epsilon, because the spatial relations treat a point within that
// distance of a border as being on the border.
func (g Grid) Cover(boxes []Box) []Cell {
	var areas [][4]uint64 // leaf cell indexes of each box: first x, last x, first y, last y
	for _, b := range boxes {
		areas = append(areas, [4]uint64{
			cellIndex(b.MinX-epsilon, g.Box.MinX, g.Box.MaxX), cellIndex(b.MaxX+epsilon, g.Box.MinX, g.Box.MaxX),
			cellIndex(b.MinY-epsilon, g.Box.MinY, g.Box.MaxY), cellIndex(b.MaxY+epsilon, g.Box.MinY, g.Box.MaxY),
		})
	}
	type square struct {
		Cell
		x, y uint64 // indexes of its first leaf cell
	}
	var done, queue []square
	queue = append(queue, square{})
	for len(queue) > 0 && len(queue)+len(done) < coverCellsMax {
		s := queue[0] // the traversal is breadth first, so this is the largest remaining cell
		queue = queue[1:]
		half := uint64(1) << (gridBits - s.Level - 1)
		for i := range uint64(4) {
			child := square{Cell{s.First + i*half*half, s.Level + 1}, s.x + i>>1*half, s.y + i&1*half}
			overlaps, inside := false, false
			for _, a := range areas {
				overlaps = overlaps || a[0] < child.x+half && a[1] >= child.x && a[2] < child.y+half && a[3] >= child.y
				inside = inside || a[0] <= child.x && a[1] >= child.x+half-1 && a[2] <= child.y && a[3] >= child.y+half-1
			}
			switch {
			case inside || overlaps && child.Level == gridBits:
				done = append(done, child)
			case overlaps:
				queue = append(queue, child)
			}
		}
	}
	cells := make([]Cell, 0, len(done)+len(queue))
	for _, s := range append(done, queue...) {
		cells = append(cells, s.Cell)
	}
	slices.SortFunc(cells, func(a, b Cell) int { return cmp.Compare(a.First, b.First) })
	return cells
}
