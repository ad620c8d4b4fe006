package salvagetest

import (
	"encoding/binary"
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// CorruptPages damages about the given fraction of the data file's pages, and at least one, chosen
// by seed. It uses garbage, zeros, bit flips, torn writes and misplaced pages. It returns the pages
// whose bytes have changed.
func (d *Database) CorruptPages(seed uint64, fraction float64) map[page.No]bool {
	return CorruptPages(d.Disk, seed, fraction)
}

// CorruptPages is like Database.CorruptPages, for the data file on any disk.
func CorruptPages(disk *memfs.FS, seed uint64, fraction float64) map[page.No]bool {
	random := rand.New(rand.NewPCG(seed, 2))
	corrupted := map[page.No]bool{}
	disk.Corrupt(DataFile, func(b []byte) []byte {
		pages := len(b) / page.SizeBytes
		for range max(1, int(float64(pages)*fraction)) {
			no := random.IntN(pages)
			p := b[no*page.SizeBytes:][:page.SizeBytes]
			before := string(p)
			corruptPage(random, p, b)
			if string(p) != before {
				corrupted[page.No(no)] = true
			}
		}
		return b
	})
	return corrupted
}

// corruptPage damages p, which is a page of file, in one of six ways. It zeroes the page, flips a
// bit, overwrites the second half with other bytes of the file as a torn write might, replaces the
// page with another page, or fills it with random bytes, with or without its page number.
func corruptPage(random *rand.Rand, p, file []byte) {
	switch random.IntN(6) {
	case 0:
		clear(p)
	case 1:
		p[random.IntN(len(p))] ^= 1 << random.IntN(8)
	case 2:
		copy(p[page.SizeBytes/2:], file[random.IntN(len(file)-page.SizeBytes):])
	case 3:
		other := random.IntN(len(file) / page.SizeBytes)
		copy(p, file[other*page.SizeBytes:][:page.SizeBytes])
	case 4: // keep the page number, so that the header alone looks plausible
		fillRandom(random, p[8:])
	default:
		fillRandom(random, p)
	}
}

func fillRandom(random *rand.Rand, b []byte) {
	for ; len(b) >= 8; b = b[8:] {
		binary.LittleEndian.PutUint64(b, random.Uint64())
	}
}
