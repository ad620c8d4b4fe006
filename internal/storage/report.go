package storage

import (
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// Report describes the space usage of an environment. Sizes are in bytes.
//
// ReservedBytes, BitmapBytes, FreeBytes, PreallocatedBytes and the Bytes of all Structures add up
// to exactly DataBytes + BeyondFileBytes.
type Report struct {
	Tx        TxID
	DataBytes int64 // size of the data file
	// BeyondFileBytes is the size of the used pages past the end of the file. It is 0 unless a full
	// disk keeps recovered pages in memory.
	BeyondFileBytes   int64
	ReservedBytes     int64             // pages before the first usable page
	BitmapBytes       int64             // the free space bitmap
	FreeBytes         int64             // freed pages, available for reuse
	PreallocatedBytes int64             // pages after the last page ever used
	Structures        []StructureReport // the catalog, with an empty name, followed by the others in name order
	HeaderBytes       int64             // both header files
	Images            []FileReport      // image files, which protect encrypted pages against torn writes
	Journals          []FileReport
	UnflushedBytes    int64 // memory used by current page versions that are not in the data file
}

// StructureReport describes the space usage of one structure.
type StructureReport struct {
	Name, Kind    string
	Entries       uint64 // entries of a tree, or rows of a section set
	Depth         int    // number of levels; trees only
	BranchPages   uint64
	LeafPages     uint64
	SectionPages  uint64 // includes pages that are still unused
	OverflowPages uint64
	Bytes         int64 // total size of the pages above

	// The fields below are zero unless details were requested. Rows is only for section sets.

	UsedBytes int64   // the part of Bytes used by headers, entries or rows
	Density   float64 // UsedBytes / Bytes, from 0 to 1; 1 for an empty structure
	Rows      section.Usage
}

// FileReport holds the name and size of a file.
type FileReport struct {
	Name  string
	Bytes int64
}

// TotalBytes returns the total size of all files.
func (r *Report) TotalBytes() int64 {
	total := r.DataBytes + r.HeaderBytes
	for _, f := range slices.Concat(r.Images, r.Journals) {
		total += f.Bytes
	}
	return total
}

// Report describes the newest committed state. Without details, it reads only the catalog and the
// free space bitmap. With details, it reads all pages except overflow runs; it then calls stop, if
// not nil, before each page and returns its error, if any.
//
// It may also return a *CorruptError, a *ClosedError, or an error from listing the journals.
func (e *Env) Report(details bool, stop func() error) (r Report, err error) {
	err = e.View(func(tx *ReadTx) error {
		r = Report{
			Tx: tx.ID(), ReservedBytes: int64(freespace.FirstPage) * pageBytes, UnflushedBytes: tx.snap.tableBytes,
			HeaderBytes: int64(len(headerNames)) * headerBytes,
		}
		if err := r.addStructures(tx, details, stop); err != nil {
			return err
		}
		if err := r.addFreeSpace(tx); err != nil {
			return err
		}
		// The file's length is loaded after tx began, so it is at least the length that tx saw.
		r.addDataFile(tx.nextPage(), e.data.allocated.Load())
		return nil
	})
	if err != nil {
		return r, err
	}
	err = r.addFiles(&e.opts)
	return r, err
}

func (r *Report) addStructures(tx *ReadTx, details bool, stop func() error) (err error) {
	pages := tx.verifyingPages() // this reader lets walks unpin pages as they go
	if stop != nil {
		pages = stoppableReader{pages: pages, stop: stop}
	}
	add := func(name string, s structureState) error {
		report := newStructureReport(name, s)
		if details {
			if err := report.measure(pages, s); err != nil {
				return err
			}
		}
		r.Structures = append(r.Structures, report)
		return nil
	}
	if err := add("", structureState{kind: kindTree, tree: tx.catalogView().State()}); err != nil {
		return err
	}
	for name, s := range allStructures(tx, &err) {
		if err := add(name, s); err != nil {
			return err
		}
	}
	return err
}

// newStructureReport returns the part of a report that follows from the structure's state alone.
func newStructureReport(name string, s structureState) StructureReport {
	r := StructureReport{Name: name, Kind: s.kind.String(), Entries: s.entries()}
	switch s.kind {
	case kindTree:
		r.addTree(s.tree)
	case kindFixed:
		r.addTree(s.fixed.State)
	case kindSections:
		r.SectionPages, r.OverflowPages = s.sections.Pages, s.sections.OverflowPages
	}
	r.Bytes = int64(r.BranchPages+r.LeafPages+r.SectionPages+r.OverflowPages) * pageBytes
	return r
}

func (r *StructureReport) addTree(s btree.State) {
	r.Depth, r.BranchPages, r.LeafPages, r.OverflowPages = int(s.Depth), s.BranchPages, s.LeafPages, s.OverflowPages
}

// measure walks the structure and fills in the details.
func (r *StructureReport) measure(pages btree.Reader, s structureState) (err error) {
	var used uint64
	switch s.kind {
	case kindTree:
		used, err = btree.Measure(btree.NewView(pages, s.tree))
	case kindFixed:
		used, err = btree.MeasureFixed(btree.NewFixedView(pages, s.fixed))
	case kindSections:
		r.Rows, err = section.Measure(section.NewView(pages, s.sections))
		used = r.Rows.RowBytes
	}
	r.UsedBytes, r.Density = int64(used), 1
	if r.Bytes > 0 {
		r.Density = float64(used) / float64(r.Bytes)
	}
	return err
}

func (r *Report) addFreeSpace(tx *ReadTx) error {
	free := freespace.View{Pages: tx, Next: tx.nextPage()}
	for range free.BitmapPages() {
		r.BitmapBytes += pageBytes
	}
	n, err := free.FreePages()
	r.FreeBytes = int64(n) * pageBytes
	return err
}

// addDataFile fills in the sizes that follow from the file's length and the number of pages ever
// used.
func (r *Report) addDataFile(next PageNo, filePages int64) {
	r.DataBytes = filePages * pageBytes
	r.PreallocatedBytes = max(0, filePages-int64(next)) * pageBytes
	r.BeyondFileBytes = max(0, int64(next)-filePages) * pageBytes
}

// addFiles lists the journals, including spares, and the image files.
func (r *Report) addFiles(opts *Options) error {
	names, err := opts.FS.List(opts.journalDir())
	if err != nil {
		return err
	}
	r.Journals = statFiles(opts.FS, opts.journalDir(), names)
	r.Images = statFiles(opts.FS, opts.Dir, doublewrite.FileNames[:])
	return nil
}

// statFiles returns the sizes of the named files, and skips files that do not exist.
func statFiles(fsys vfs.FS, dir string, names []string) (list []FileReport) {
	for _, name := range names {
		if info, err := fsys.Stat(path.Join(dir, name)); err == nil {
			list = append(list, FileReport{Name: name, Bytes: info.SizeBytes})
		}
	}
	return list
}
