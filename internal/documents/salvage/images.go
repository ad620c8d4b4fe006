package salvage

import (
	"encoding/binary"
	"errors"
	"path"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// imageNames are the files that hold copies of encrypted pages, for pages that a power cut may have
// torn in the data file.
var imageNames = [2]string{"images.one", "images.two"}

// The layout of a batch of images; see docs/internals/format/images.md. All numbers are
// little-endian.
const (
	imagesMagic uint64 = 0x31676d696b6f6f72 // "rookimg1"

	imagesHashOff   = 8
	imagesEnvOff    = 16
	imagesTxOff     = 32
	imagesBytesOff  = 48
	imagesCountOff  = 56
	imagesHeadBytes = 64
	imageEntryBytes = 12
	imagePagesOff   = 8 // offset within an entry
)

// pageImages indexes the newest copy of each page in both image files. It includes batches left
// over from earlier flushes: where the data file is damaged, an old version is better than none.
type pageImages struct {
	files [2]*blockFile // nil for a missing file
	refs  map[page.No]imageRef
}

// imageRef is the location of a page image.
type imageRef struct {
	file  int
	off   int64
	pages int
	tx    uint64 // transaction of the flush that wrote the image
}

// openImages indexes the image files. A file that cannot be opened is treated as empty.
func openImages(fsys vfs.FS, dir string, env journal.EnvID) *pageImages {
	images := &pageImages{refs: map[page.No]imageRef{}}
	for i, name := range imageNames {
		file, err := openBlockFile(fsys, path.Join(dir, name))
		if err != nil {
			continue
		}
		images.files[i] = file
		for off := int64(0); off < file.sizeBytes; {
			off += images.readBatch(i, off, env)
		}
	}
	return images
}

// readBatch indexes the images of the batch at off, if there is a valid one. It returns the
// distance to the next offset at which a batch may start.
func (p *pageImages) readBatch(file int, off int64, env journal.EnvID) (advanceBytes int64) {
	f := p.files[file]
	head, err := f.readAt(off, imagesHeadBytes)
	if err != nil || len(head) < imagesHeadBytes || binary.LittleEndian.Uint64(head) != imagesMagic {
		return page.SizeBytes
	}
	count, size := int64(binary.LittleEndian.Uint32(head[imagesCountOff:])), binary.LittleEndian.Uint64(head[imagesBytesOff:])
	start := (imagesHeadBytes + count*imageEntryBytes + page.SizeBytes - 1) / page.SizeBytes * page.SizeBytes
	if size > uint64(f.sizeBytes) || start+int64(size) > f.sizeBytes-off {
		return page.SizeBytes
	}
	b, err := f.readAt(off, int(start)+int(size))
	if err != nil || journal.EnvID(b[imagesEnvOff:imagesTxOff]) != env ||
		xxh3.Hash(b[imagesEnvOff:]) != binary.LittleEndian.Uint64(b[imagesHashOff:]) {
		return page.SizeBytes
	}
	tx, at := binary.LittleEndian.Uint64(b[imagesTxOff:]), start
	for entries := b[imagesHeadBytes:][:count*imageEntryBytes]; len(entries) > 0; entries = entries[imageEntryBytes:] {
		no, pages := page.No(binary.LittleEndian.Uint64(entries)), int(binary.LittleEndian.Uint32(entries[imagePagesOff:]))
		if old, known := p.refs[no]; !known || old.tx <= tx {
			p.refs[no] = imageRef{file: file, off: off + at, pages: pages, tx: tx}
		}
		at += int64(pages) * page.SizeBytes
	}
	return int64(len(b))
}

// load decrypts the image of the page or run with the given number into the buffer *frame, which it
// grows as needed. It returns the plaintext, and the transaction of the flush that wrote the image.
func (p *pageImages) load(opener Opener, no page.No, frame *[]byte) (data []byte, tx uint64, ok bool) {
	ref, known := p.refs[no]
	if !known || ref.pages > page.RunPagesMax {
		return nil, 0, false
	}
	if n := ref.pages * page.SizeBytes; cap(*frame) < n {
		*frame = make([]byte, n)
	}
	data = (*frame)[:ref.pages*page.SizeBytes]
	tx, ok = p.decrypt(opener, data, no)
	return data, tx, ok
}

// decrypt decrypts the image of the page or run with the given number into dst. ok is false if
// there is no image with the length of dst, or if the image cannot be decrypted.
func (p *pageImages) decrypt(opener Opener, dst []byte, no page.No) (tx uint64, ok bool) {
	ref, known := p.refs[no]
	if !known || ref.pages*page.SizeBytes != len(dst) {
		return 0, false
	}
	src, err := p.files[ref.file].readAt(ref.off, len(dst))
	if err != nil || len(src) != len(dst) || page.RunLen(src) != ref.pages || opener.OpenPage(dst, src, no) != nil {
		clear(dst)
		return 0, false
	}
	return ref.tx, true
}

func (p *pageImages) close() error {
	var err error
	for _, f := range p.files {
		if f != nil {
			err = errors.Join(err, f.close())
		}
	}
	return err
}
