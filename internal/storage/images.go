package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/zeebo/xxh3"
)

// imageNames are the files that protect encrypted pages against torn writes, like InnoDB's
// doublewrite buffer. They hold a copy, or image, of each such page until it is durable in the data
// file.
var imageNames = [2]string{"images.one", "images.two"}

// imagesMagic starts a batch of images. It is "rookimg1" as a little-endian integer.
const imagesMagic uint64 = 0x31676d696b6f6f72

// imagesVersion is the last character of imagesMagic. Future formats increment it.
const imagesVersion = imagesMagic >> 56

// A batch consists of a header, one entry per image, and, from the next page boundary on, the
// images in the same order. These are the field offsets in the header. All integers are
// little-endian.
const (
	imagesMagicOff = 0  // u64
	imagesHashOff  = 8  // u64, XXH3-64 of the rest of the header, the entries and the images
	imagesEnvOff   = 16 // 16 bytes, environment ID
	imagesTxOff    = 32 // u64, the transaction whose state the flush writes
	// u64, hash of the previous batch in the file, or 0; exposes stale batches in a reused file
	imagesPrevOff     = 40
	imagesBytesOff    = 48 // u64, total size of the images
	imagesCountOff    = 56 // u32, number of images
	imagesHeaderBytes = 64
	imageEntryBytes   = 12 // u64 page number, u32 page count
)

// An image locates the copy of one page or overflow run, either in dataFile.sealed or in an image
// file.
type image struct {
	no    page.No
	pages int
	at    int64
	file  int
}

// imageStore manages the two image files. Batches are appended to the current file, which is
// rewound once all its pages are durable in the data file. While they are not, a flush switches to
// the other file if that one is free.
type imageStore struct {
	opts    *Options
	env     journal.EnvID
	tx      TxID // the transaction being flushed
	current int
	files   [2]imageFile
	batch   []byte
	found   map[page.No]image // during recovery: the newest image of each page
}

// imageFile is the state of one image file.
type imageFile struct {
	file vfs.File // nil if the file does not exist yet
	off  int64    // offset of the next batch
	prev uint64   // hash of the previous batch
	upTo TxID     // the file is free once the data file is synced up to this transaction
}

// openImages opens the existing image files and indexes their images for recovery.
func openImages(opts *Options, env journal.EnvID) (*imageStore, error) {
	s := &imageStore{opts: opts, env: env, found: map[page.No]image{}}
	mode := vfs.Write
	if opts.ReadOnly {
		mode = 0
	}
	for i, name := range imageNames {
		file, err := opts.FS.Open(opts.path(name), mode)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open %s: %w", name, err), s.close())
		}
		s.files[i].file = file
	}
	if err := s.scan(); err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// keepForRecovery is an imageFile.upTo that prevents images from being overwritten before recovery
// is complete.
const keepForRecovery = ^TxID(0)

// finishRecovery frees both files. It is called once the recovered state is durable in the data
// file.
func (s *imageStore) finishRecovery() {
	s.found = nil
	for i := range s.files {
		s.files[i].reset()
		s.files[i].upTo = 0
	}
}

// reset rewinds the file, so that the next batch is written at its start.
func (f *imageFile) reset() { f.off, f.prev = 0, 0 }

// begin chooses the file for a flush up to transaction upTo. The data file is durable up to
// transaction synced.
func (s *imageStore) begin(synced, upTo TxID) {
	other := 1 - s.current
	switch {
	case s.files[s.current].upTo <= synced:
		s.files[s.current].reset()
	case s.files[other].upTo <= synced:
		s.current = other
		s.files[other].reset()
	}
	s.tx = upTo
	s.files[s.current].upTo = max(s.files[s.current].upTo, upTo)
}

// canRewind reports whether the current file holds only images written since recovery. These are
// obsolete once the data file is synced, so the file can be rewound if the disk is too full to
// extend it.
func (s *imageStore) canRewind() bool {
	f := &s.files[s.current]
	return f.off > 0 && f.upTo != keepForRecovery
}

func (s *imageStore) rewind() { s.files[s.current].reset() }

// hasSpace reports whether the current file can be extended to the size of the largest batch. It
// allocates that space.
func (s *imageStore) hasSpace() bool {
	f := s.files[s.current].file
	return f != nil && f.Allocate(0, imagesBytesMax+pageBytes) == nil
}

// write durably appends a batch. entries locates the images in sealed.
func (s *imageStore) write(entries []image, sealed []byte) error {
	f := &s.files[s.current]
	if err := s.create(f); err != nil {
		return err
	}
	s.batch = s.appendBatch(s.batch[:0], f.prev, entries, sealed)
	if err := f.file.Allocate(f.off, int64(len(s.batch))); err != nil {
		return fmt.Errorf("extend %s: %w", imageNames[s.current], err)
	}
	if _, err := f.file.WriteAt(s.batch, f.off); err != nil {
		return fmt.Errorf("write %s: %w", imageNames[s.current], err)
	}
	if err := f.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", imageNames[s.current], permanentError{err})
	}
	f.off += int64(len(s.batch))
	f.prev = binary.LittleEndian.Uint64(s.batch[imagesHashOff:])
	if cap(s.batch) > 2*imagesBytesMax {
		s.batch = nil
	}
	return nil
}

// create creates the image files if f does not exist. It creates both, because the disk may be full
// by the time that the second one is needed.
func (s *imageStore) create(f *imageFile) error {
	if f.file != nil {
		return nil
	}
	for i, name := range imageNames {
		if s.files[i].file != nil {
			continue
		}
		file, err := s.opts.FS.Open(s.opts.path(name), vfs.Write|vfs.Create)
		if err != nil {
			return fmt.Errorf("create %s: %w", name, err)
		}
		s.files[i].file = file
		if err := file.Allocate(0, imageFileBytesMin); err != nil {
			return fmt.Errorf("extend %s: %w", name, err)
		}
		if err := file.Sync(); err != nil {
			return fmt.Errorf("sync %s: %w", name, asPermanent(err))
		}
	}
	if err := s.opts.FS.SyncDir(s.opts.Dir); err != nil {
		return fmt.Errorf("sync directory: %w", permanentError{err})
	}
	return nil
}

// appendBatch appends an encoded batch, whose size is a whole number of pages, to dst.
func (s *imageStore) appendBatch(dst []byte, prev uint64, entries []image, sealed []byte) []byte {
	head := imagesDataOff(len(entries))
	base := len(dst)
	dst = append(dst, make([]byte, head)...)
	b := dst[base:]
	binary.LittleEndian.PutUint64(b[imagesMagicOff:], imagesMagic)
	copy(b[imagesEnvOff:], s.env[:])
	binary.LittleEndian.PutUint64(b[imagesTxOff:], uint64(s.tx))
	binary.LittleEndian.PutUint64(b[imagesPrevOff:], prev)
	binary.LittleEndian.PutUint32(b[imagesCountOff:], uint32(len(entries)))
	for i, m := range entries {
		entry := b[imagesHeaderBytes+i*imageEntryBytes:]
		binary.LittleEndian.PutUint64(entry, uint64(m.no))
		binary.LittleEndian.PutUint32(entry[8:], uint32(m.pages))
	}
	for _, m := range entries {
		dst = append(dst, sealed[m.at:m.at+int64(m.pages)*pageBytes]...)
	}
	b = dst[base:] // append may have reallocated dst
	binary.LittleEndian.PutUint64(b[imagesBytesOff:], uint64(len(b)-head))
	binary.LittleEndian.PutUint64(b[imagesHashOff:], xxh3.Hash(b[imagesEnvOff:]))
	return dst
}

// imagesDataOff returns the offset of the first image in a batch of count images.
func imagesDataOff(count int) int {
	return (imagesHeaderBytes + count*imageEntryBytes + pageBytes - 1) / pageBytes * pageBytes
}

// scan indexes the images in both files. Images in later batches supersede earlier ones.
func (s *imageStore) scan() error {
	newest := map[page.No]TxID{}
	for i := range s.files {
		if s.files[i].file == nil {
			continue
		}
		if err := s.scanFile(i, newest); err != nil {
			return fmt.Errorf("read %s: %w", imageNames[i], err)
		}
	}
	return nil
}

// scanFile indexes the images in file i that are not older than the ones already indexed, and
// positions the file after its last valid batch.
func (s *imageStore) scanFile(i int, newest map[page.No]TxID) error {
	f := &s.files[i]
	size, err := f.file.Size()
	if err != nil {
		return err
	}
	for {
		b, err := s.readBatch(f.file, f.off, size)
		if err != nil {
			return err
		}
		if b.bytes == 0 || b.prev != f.prev {
			return nil // the batch is torn, incomplete, or left from an earlier use of the file
		}
		for _, m := range b.images {
			if newest[m.no] <= b.tx {
				newest[m.no] = b.tx
				s.found[m.no] = image{no: m.no, pages: m.pages, at: f.off + m.at, file: i}
			}
		}
		if s.tx <= b.tx {
			s.tx, s.current = b.tx, i
		}
		f.off += b.bytes
		f.prev, f.upTo = b.hash, keepForRecovery
	}
}

// imageBatch is a decoded batch. bytes is zero if there is no valid batch.
type imageBatch struct {
	tx         TxID
	hash, prev uint64
	bytes      int64
	images     []image // image.at is relative to the start of the batch
}

// readBatch reads the batch at off. If there is no valid batch, it returns the zero imageBatch and
// no error. It returns a *NewerFormatError for a batch in a newer format.
func (s *imageStore) readBatch(f vfs.File, off, size int64) (imageBatch, error) {
	var head [imagesHeaderBytes]byte
	if size-off < pageBytes {
		return imageBatch{}, nil
	}
	if _, err := f.ReadAt(head[:], off); err != nil {
		return imageBatch{}, err
	}
	magic := binary.LittleEndian.Uint64(head[:])
	newerVersion := magic>>56 > imagesVersion && magic>>56 <= '9' && (magic^imagesMagic)<<8 == 0
	if magic != imagesMagic && !newerVersion || !newerVersion && journal.EnvID(head[imagesEnvOff:imagesEnvOff+16]) != s.env {
		return imageBatch{}, nil
	}
	batch, err := s.readBatchBody(f, head[:], off, size)
	if !newerVersion || err != nil {
		return batch, err
	}
	if batch.bytes > 0 { // the batch is valid in the current format, so only its magic is corrupt
		return imageBatch{}, nil
	}
	return imageBatch{}, &NewerFormatError{
		Dir: s.opts.Dir, Part: "file of images", Found: uint32(magic>>56 - '0'), Readable: uint32(imagesVersion - '0'),
	}
}

// readBatchBody reads and decodes the whole batch whose header is head.
func (s *imageStore) readBatchBody(f vfs.File, head []byte, off, size int64) (imageBatch, error) {
	count := binary.LittleEndian.Uint32(head[imagesCountOff:])
	bytes := binary.LittleEndian.Uint64(head[imagesBytesOff:])
	if uint64(count)*pageBytes > bytes || bytes > uint64(size-off) || int64(imagesDataOff(int(count))) > size-off-int64(bytes) {
		return imageBatch{}, nil
	}
	whole := make([]byte, imagesDataOff(int(count))+int(bytes))
	if _, err := f.ReadAt(whole, off); err != nil {
		return imageBatch{}, err
	}
	return decodeBatch(whole, int(count)), nil
}

// decodeBatch decodes a batch of count images. It returns the zero imageBatch if the hash or the
// lengths do not match.
func decodeBatch(b []byte, count int) imageBatch {
	if xxh3.Hash(b[imagesEnvOff:]) != binary.LittleEndian.Uint64(b[imagesHashOff:]) {
		return imageBatch{}
	}
	batch := imageBatch{
		tx: TxID(binary.LittleEndian.Uint64(b[imagesTxOff:])), bytes: int64(len(b)),
		hash: binary.LittleEndian.Uint64(b[imagesHashOff:]), prev: binary.LittleEndian.Uint64(b[imagesPrevOff:]),
	}
	at := int64(imagesDataOff(count))
	for i := range count {
		entry := b[imagesHeaderBytes+i*imageEntryBytes:]
		pages := binary.LittleEndian.Uint32(entry[8:])
		batch.images = append(batch.images, image{no: page.No(binary.LittleEndian.Uint64(entry)), pages: int(pages), at: at})
		at += int64(pages) * pageBytes
	}
	if at != int64(len(b)) {
		return imageBatch{}
	}
	return batch
}

// read fills p with the image that recovery found of page no.
func (s *imageStore) read(p []byte, no page.No) (found bool, err error) {
	m, found := s.found[no]
	if !found || m.pages*pageBytes != len(p) {
		return false, nil
	}
	if _, err := s.files[m.file].file.ReadAt(p, m.at); err != nil {
		return false, fmt.Errorf("read %s: %w", imageNames[m.file], err)
	}
	return true, nil
}

func (s *imageStore) close() error {
	var err error
	for _, f := range s.files {
		if f.file != nil {
			err = errors.Join(err, f.file.Close())
		}
	}
	return err
}
