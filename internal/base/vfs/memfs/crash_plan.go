package memfs

// A crashPlan determines what happens to one file in a power cut. Data survives or is lost in
// units, which are blocks or sectors, depending on the CrashMode. In this file, a write is any
// pendingWrite, including a truncation or an allocation, and a shrink is a write that shortens the
// file.
//
// Changes of length reach the disk in order, so the crash preserves the length that some prefix of
// the pending writes has produced (the length prefix). The data of later writes may still survive
// within that length.
//
// A shrink is atomic: it changes the length and discards the blocks beyond the new length in one
// step. If a shrink is lost, those blocks are still there, so the data written before the shrink
// may survive. Nothing written after a lost shrink survives. writesEnd is the index of the first
// shrink that is lost, or the number of writes if none is.
type crashPlan struct {
	writesEnd int   // no write with this index or a higher one survives
	size      int64 // length of the file after the crash

	unitBytes int64 // size of the units that survive or are lost as a whole
	// keepChance is the probability, in 256ths, that a unit was written back after its last write.
	keepChance uint64
	// keepAll and keepNone replace the random choices in the modes AllWritten and SyncedOnly.
	keepAll, keepNone bool
	seed              seededRand
	nodeID            int
}

// plan draws the crashPlan for the file n with the given pending writes. The probability that a
// unit survives varies from file to file, so that some images keep nearly all units and others
// nearly none.
func (c crash) plan(n *node, writes []pendingWrite) crashPlan {
	p := crashPlan{seed: c.seed, nodeID: n.id, keepAll: c.mode == AllWritten, keepNone: c.mode == SyncedOnly}
	p.unitBytes = blockBytes
	if c.mode == Torn {
		p.unitBytes = sectorBytes
	}
	chances := [...]uint64{128, 16, 240, 64, 192, 250, 6, 128}
	p.keepChance = chances[c.seed.draw(purposeChance, n.id, 0)%uint64(len(chances))]
	lengthPrefix := p.drawLengthPrefix(writes)
	p.writesEnd = firstShrink(writes, lengthPrefix)
	p.size = sizeAfter(int64(len(n.synced.bytes)), writes, lengthPrefix, p.writesEnd)
	return p
}

// drawLengthPrefix chooses the prefix of writes whose effect on the file's length survives, and
// returns the number of writes in it. A write-through write makes all earlier shrinks durable,
// because its own length is durable and changes of length are journaled in order.
func (p *crashPlan) drawLengthPrefix(writes []pendingWrite) int {
	countMin, afterLastShrink := 0, 0
	for i, w := range writes {
		if w.shrinks {
			afterLastShrink = i + 1
		}
		if w.writeThrough {
			countMin = afterLastShrink
		}
	}
	switch {
	case p.keepNone:
		return countMin
	case p.keepAll:
		return len(writes)
	}
	random := p.seed.draw(purposeLength, p.nodeID, 0)
	if random&1 == 0 { // favor the full length; otherwise most images of growing files would be short
		return len(writes)
	}
	return countMin + int((random>>1)%uint64(len(writes)-countMin+1))
}

// firstShrink returns the index of the first shrinking write at or after startIndex, or len(writes)
// if there is none.
func firstShrink(writes []pendingWrite, startIndex int) int {
	for i := startIndex; i < len(writes); i++ {
		if writes[i].shrinks {
			return i
		}
	}
	return len(writes)
}

// sizeAfter returns the length of a file after the crash, given its synced length fileBytes. That
// is the length that the first lengthPrefix writes produce. The result is raised to cover the
// write-through writes since the last shrink, because they are durable. Writes from index writesEnd
// on are ignored.
func sizeAfter(fileBytes int64, writes []pendingWrite, lengthPrefix, writesEnd int) int64 {
	var durableEnd int64
	for i, w := range writes[:writesEnd] {
		if i < lengthPrefix {
			fileBytes = w.size
		}
		if w.shrinks {
			durableEnd = 0
		}
		if w.writeThrough {
			durableEnd = max(durableEnd, w.off+int64(len(w.data)))
		}
	}
	return max(fileBytes, durableEnd)
}

// writeSurvivingUnits copies to dst the units of w, the write with index i, that reached the disk.
func (p *crashPlan) writeSurvivingUnits(dst *content, w pendingWrite, i int) {
	if p.keepNone {
		return
	}
	if p.keepAll {
		dst.write(w.data, w.off)
		return
	}
	end := w.off + int64(len(w.data))
	for at := w.off; at < end; {
		unit := at / p.unitBytes
		next := min((unit+1)*p.unitBytes, end)
		if p.unitSurvives(unit, i) {
			dst.write(w.data[at-w.off:next-w.off], at)
		}
		at = next
	}
}

// unitSurvives reports whether the data that write i put into the given unit reached the disk.
//
// The draw depends on the unit but not on i, so it picks one moment at which the unit was last
// written back: with the probability keepChance after the final write, and otherwise just before a
// randomly chosen write. All writes before that moment survive in the unit, and none after it, so
// the unit is in a state that it really had.
func (p *crashPlan) unitSurvives(unit int64, i int) bool {
	random := p.seed.draw(purposeUnit, p.nodeID, unit)
	if random&255 < p.keepChance {
		return true
	}
	return i < int((random>>8)%uint64(p.writesEnd))
}

// seededRand is a stateless source of pseudorandom numbers. Each result depends only on the seed
// and the arguments, not on the order of the calls.
type seededRand uint64

// The purposes of draws. They keep draws for different purposes independent even if the other
// arguments are equal.
const (
	purposeEntries = iota + 1
	purposeChance
	purposeLength
	purposeUnit
)

// draw hashes the seed and the arguments with the SplitMix64 finalizer (Steele, Lea and Flood,
// "Fast splittable pseudorandom number generators", 2014).
func (r seededRand) draw(purpose, node int, unit int64) uint64 {
	x := uint64(r)
	for _, part := range [...]uint64{uint64(purpose), uint64(node), uint64(unit)} {
		x += 0x9E3779B97F4A7C15 + part
		x = (x ^ x>>30) * 0xBF58476D1CE4E5B9
		x = (x ^ x>>27) * 0x94D049BB133111EB
		x ^= x >> 31
	}
	return x
}
