package doublewrite

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/zeebo/xxh3"
)

// FileNames are the names of the two image files in an environment's directory.
var FileNames = [2]string{"images.one", "images.two"}

// imagesMagic starts a batch of images. It is "rookimg1" as a little-endian integer.
const imagesMagic uint64 = 0x31676d696b6f6f72

// imagesVersion is the last character of imagesMagic. Future formats increment it.
const imagesVersion = imagesMagic >> 56

// A batch consists of a header, one entry per image, and, from the next page boundary on, the
// images in the same order. These are the field offsets in the header. All integers are
// little-endian.
const (
	magicOff = 0  // u64
	hashOff  = 8  // u64, XXH3-64 of the rest of the header, the entries and the images
	envOff   = 16 // 16 bytes, environment ID
	txOff    = 32 // u64, the transaction whose state the flush writes
	// prevOff holds a u64: the hash of the previous batch in the file, or 0 for the first. A
	// mismatch reveals a stale batch from an earlier use of the file.
	prevOff     = 40
	bytesOff    = 48 // u64, total size of the images
	countOff    = 56 // u32, number of images
	headerBytes = 64
	entryBytes  = 12 // u64 page number, u32 page count
)

// An Image locates the copy of one page or overflow run in a buffer or in a file.
type Image struct {
	No    page.No
	Pages int   // length of the run; 1 for a single page
	Off   int64 // offset of the copy in bytes

	file int // during recovery: the index of the file that holds the copy
}

// Options configures a Store. All fields except ReadOnly are required.
type Options struct {
	FS       vfs.FS
	Dir      string   // the environment's directory
	EnvID    [16]byte // batches of other environments are ignored
	ReadOnly bool
	// NewerFormatError returns the error to report for a batch in a newer format. found is the
	// version of the batch, and readable is the newest version that this build supports.
	NewerFormatError func(found, readable uint32) error
}

// Store manages the two image files. A file is free once the pages for all its images are
// durable in the data file. Each flush rewinds and reuses the current file if that is free, or else
// the other file if that is free. If neither is, the flush appends to the current file.
type Store struct {
	opts Options
	tx   uint64 // the transaction being flushed; during Open, the transaction of the newest batch found so far
	// index of the file that Write appends to
	current int
	files   [2]imageFile
	// create has failed, as on a full disk, so a file may exist whose name is not durable yet
	needsDirSync bool
	// buffer for encoding a batch, reused by each Write
	batch     []byte
	recovered map[page.No]Image // during recovery: the newest image of each page
}

// imageFile is the state of one image file.
type imageFile struct {
	file        vfs.File // nil if the file does not exist yet
	off         int64    // offset of the next batch
	prevHash    uint64   // hash of the previous batch
	freeAfterTx uint64   // the file is free once the data file is synced up to this transaction
}

// Open opens the existing image files and indexes their images for recovery.
func Open(opts Options) (*Store, error) {
	s := &Store{opts: opts, recovered: map[page.No]Image{}}
	mode := vfs.Write
	if opts.ReadOnly {
		mode = 0
	}
	for i, name := range FileNames {
		file, err := opts.FS.Open(path.Join(opts.Dir, name), mode)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open %s: %w", name, err), s.Close())
		}
		s.files[i].file = file
	}
	if err := s.scan(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// keepForRecovery is a value of imageFile.freeAfterTx that no transaction reaches. It prevents
// images from being overwritten before recovery is complete.
const keepForRecovery = ^uint64(0)

// FinishRecovery frees both files. It is called once the recovered state is durable in the data
// file.
func (s *Store) FinishRecovery() {
	s.recovered = nil
	for i := range s.files {
		s.files[i].reset()
		s.files[i].freeAfterTx = 0
	}
}

// reset rewinds the file, so that the next batch is written at its start.
func (f *imageFile) reset() { f.off, f.prevHash = 0, 0 }

// Begin chooses the file for a flush that writes the state of transaction flushTx. syncedTx is the
// last transaction that is durable in the data file.
func (s *Store) Begin(syncedTx, flushTx uint64) {
	other := 1 - s.current
	switch {
	case s.files[s.current].freeAfterTx <= syncedTx:
		s.files[s.current].reset()
	case s.files[other].freeAfterTx <= syncedTx:
		s.current = other
		s.files[other].reset()
	}
	s.tx = flushTx
	s.files[s.current].freeAfterTx = max(s.files[s.current].freeAfterTx, flushTx)
}

// CanRewind reports whether the current file holds images, and recovery needs none of them. Such
// images are obsolete once the data file is synced, so the file can be rewound if the disk is too
// full to extend it.
func (s *Store) CanRewind() bool {
	f := &s.files[s.current]
	return f.off > 0 && f.freeAfterTx != keepForRecovery
}

// Rewind discards the images in the current file. The caller must have synced the data file.
func (s *Store) Rewind() { s.files[s.current].reset() }

// TryReserveSpace tries to extend the current file to the size of the largest batch, and reports
// whether it succeeded.
func (s *Store) TryReserveSpace() bool {
	f := s.files[s.current].file
	return f != nil && f.Allocate(0, BatchBytesMax+page.SizeBytes) == nil
}

// Write durably appends a batch to the current file. sealedPages is a buffer of encrypted pages,
// and each element of entries locates one image in that buffer.
func (s *Store) Write(entries []Image, sealedPages []byte) error {
	f := &s.files[s.current]
	if err := s.create(f); err != nil {
		return err
	}
	memory.CollectBefore(int64(len(sealedPages) - cap(s.batch)))
	s.batch = s.appendBatch(s.batch[:0], f.prevHash, entries, sealedPages)
	if err := f.file.Allocate(f.off, int64(len(s.batch))); err != nil {
		return fmt.Errorf("extend %s: %w", FileNames[s.current], err)
	}
	if _, err := f.file.WriteAt(s.batch, f.off); err != nil {
		return fmt.Errorf("write %s: %w", FileNames[s.current], err)
	}
	if err := f.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", FileNames[s.current], vfs.Permanent(err))
	}
	f.off += int64(len(s.batch))
	f.prevHash = binary.LittleEndian.Uint64(s.batch[hashOff:])
	if cap(s.batch) > 2*BatchBytesMax {
		s.batch = nil
	}
	return nil
}

// create creates the image files if f does not exist. It creates both, because the disk may be full
// by the time that the second one is needed.
func (s *Store) create(f *imageFile) error {
	if f.file != nil && !s.needsDirSync {
		return nil
	}
	s.needsDirSync = true
	for i, name := range FileNames {
		if s.files[i].file != nil {
			continue
		}
		file, err := s.opts.FS.Open(path.Join(s.opts.Dir, name), vfs.Write|vfs.Create)
		if err != nil {
			return fmt.Errorf("create %s: %w", name, err)
		}
		s.files[i].file = file
		if err := file.Allocate(0, FileBytesMin); err != nil {
			return fmt.Errorf("extend %s: %w", name, err)
		}
		if err := file.Sync(); err != nil {
			return fmt.Errorf("sync %s: %w", name, vfs.Permanent(err))
		}
	}
	if err := s.opts.FS.SyncDir(s.opts.Dir); err != nil {
		return fmt.Errorf("sync directory: %w", vfs.Permanent(err))
	}
	s.needsDirSync = false
	return nil
}

// Trim releases the buffer in which batches are encoded.
func (s *Store) Trim() { s.batch = nil }

// appendBatch appends an encoded batch, whose size is a whole number of pages, to dst.
func (s *Store) appendBatch(dst []byte, prev uint64, entries []Image, sealedPages []byte) []byte {
	dataOffset := dataOff(len(entries))
	base := len(dst)
	dst = append(dst, make([]byte, dataOffset)...)
	b := dst[base:]
	binary.LittleEndian.PutUint64(b[magicOff:], imagesMagic)
	copy(b[envOff:], s.opts.EnvID[:])
	binary.LittleEndian.PutUint64(b[txOff:], s.tx)
	binary.LittleEndian.PutUint64(b[prevOff:], prev)
	binary.LittleEndian.PutUint32(b[countOff:], uint32(len(entries)))
	for i, image := range entries {
		entry := b[headerBytes+i*entryBytes:]
		binary.LittleEndian.PutUint64(entry, uint64(image.No))
		binary.LittleEndian.PutUint32(entry[8:], uint32(image.Pages))
	}
	for _, image := range entries {
		dst = append(dst, sealedPages[image.Off:image.Off+int64(image.Pages)*page.SizeBytes]...)
	}
	b = dst[base:] // append may have reallocated dst
	binary.LittleEndian.PutUint64(b[bytesOff:], uint64(len(b)-dataOffset))
	binary.LittleEndian.PutUint64(b[hashOff:], xxh3.Hash(b[envOff:]))
	return dst
}

// dataOff returns the offset of the first image in a batch of count images.
func dataOff(count int) int {
	return (headerBytes + count*entryBytes + page.SizeBytes - 1) / page.SizeBytes * page.SizeBytes
}

// scan indexes the images in both files. Images in later batches supersede earlier ones.
func (s *Store) scan() error {
	newestTx := map[page.No]uint64{}
	for i := range s.files {
		if s.files[i].file == nil {
			continue
		}
		if err := s.scanFile(i, newestTx); err != nil {
			return fmt.Errorf("read %s: %w", FileNames[i], err)
		}
	}
	return nil
}

// scanFile indexes the images in file i that are not older than the ones already indexed, and
// positions the file after its last valid batch. newestTx holds the transaction of each page's
// indexed image. The file with the newest batch becomes the current one.
func (s *Store) scanFile(i int, newestTx map[page.No]uint64) error {
	f := &s.files[i]
	fileBytes, err := f.file.Size()
	if err != nil {
		return err
	}
	for {
		b, err := s.readBatch(f.file, f.off, fileBytes)
		if err != nil {
			return err
		}
		if b.sizeBytes == 0 || b.prev != f.prevHash {
			return nil // the batch is torn, incomplete, or left from an earlier use of the file
		}
		for _, image := range b.images {
			if newestTx[image.No] <= b.tx {
				newestTx[image.No] = b.tx
				s.recovered[image.No] = Image{No: image.No, Pages: image.Pages, Off: f.off + image.Off, file: i}
			}
		}
		if s.tx <= b.tx {
			s.tx, s.current = b.tx, i
		}
		f.off += b.sizeBytes
		f.prevHash, f.freeAfterTx = b.hash, keepForRecovery
	}
}

// decodedBatch is a decoded batch. sizeBytes is its encoded length, or zero if there is no valid
// batch.
type decodedBatch struct {
	tx         uint64
	hash, prev uint64
	sizeBytes  int64
	images     []Image // Image.Off is relative to the start of the batch
}

// readBatch reads the batch at offset off of f, which is fileBytes long. If there is no valid batch
// of this environment, it returns the zero decodedBatch and no error. A batch in a newer format,
// whose magic differs from imagesMagic only by a higher last digit, causes the error of
// Options.NewerFormatError.
func (s *Store) readBatch(f vfs.File, off, fileBytes int64) (decodedBatch, error) {
	var head [headerBytes]byte
	if fileBytes-off < page.SizeBytes {
		return decodedBatch{}, nil
	}
	if _, err := f.ReadAt(head[:], off); err != nil {
		return decodedBatch{}, err
	}
	magic := binary.LittleEndian.Uint64(head[:])
	newerVersion := magic>>56 > imagesVersion && magic>>56 <= '9' && (magic^imagesMagic)<<8 == 0
	if magic != imagesMagic && !newerVersion || !newerVersion && [16]byte(head[envOff:envOff+16]) != s.opts.EnvID {
		return decodedBatch{}, nil
	}
	batch, err := s.readBatchBody(f, head[:], off, fileBytes)
	if !newerVersion || err != nil {
		return batch, err
	}
	if batch.sizeBytes > 0 { // the batch is valid in the current format, so only its magic is corrupt
		return decodedBatch{}, nil
	}
	return decodedBatch{}, s.opts.NewerFormatError(uint32(magic>>56-'0'), uint32(imagesVersion-'0'))
}

// readBatchBody reads and decodes the whole batch whose header is head.
func (s *Store) readBatchBody(f vfs.File, head []byte, off, fileBytes int64) (decodedBatch, error) {
	count := binary.LittleEndian.Uint32(head[countOff:])
	bytes := binary.LittleEndian.Uint64(head[bytesOff:])
	if uint64(count)*page.SizeBytes > bytes || bytes > uint64(fileBytes-off) || int64(dataOff(int(count))) > fileBytes-off-int64(bytes) {
		return decodedBatch{}, nil
	}
	encoded := make([]byte, dataOff(int(count))+int(bytes))
	if _, err := f.ReadAt(encoded, off); err != nil {
		return decodedBatch{}, err
	}
	return decodeBatch(encoded, int(count)), nil
}

// decodeBatch decodes a batch of count images. It returns the zero decodedBatch if the hash or the
// lengths do not match.
func decodeBatch(b []byte, count int) decodedBatch {
	if xxh3.Hash(b[envOff:]) != binary.LittleEndian.Uint64(b[hashOff:]) {
		return decodedBatch{}
	}
	batch := decodedBatch{
		tx: binary.LittleEndian.Uint64(b[txOff:]), sizeBytes: int64(len(b)),
		hash: binary.LittleEndian.Uint64(b[hashOff:]), prev: binary.LittleEndian.Uint64(b[prevOff:]),
	}
	offset := int64(dataOff(count))
	for i := range count {
		entry := b[headerBytes+i*entryBytes:]
		pages := binary.LittleEndian.Uint32(entry[8:])
		batch.images = append(batch.images, Image{No: page.No(binary.LittleEndian.Uint64(entry)), Pages: int(pages), Off: offset})
		offset += int64(pages) * page.SizeBytes
	}
	if offset != int64(len(b)) {
		return decodedBatch{}
	}
	return batch
}

// Read fills p with the image of page no that Open found. It reports false if there is no such
// image, or its length differs from len(p).
func (s *Store) Read(p []byte, no page.No) (found bool, err error) {
	image, found := s.recovered[no]
	if !found || image.Pages*page.SizeBytes != len(p) {
		return false, nil
	}
	if _, err := s.files[image.file].file.ReadAt(p, image.Off); err != nil {
		return false, fmt.Errorf("read %s: %w", FileNames[image.file], err)
	}
	return true, nil
}

// Close closes the files.
func (s *Store) Close() error {
	var err error
	for _, f := range s.files {
		if f.file != nil {
			err = errors.Join(err, f.file.Close())
		}
	}
	return err
}
