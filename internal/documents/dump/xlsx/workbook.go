package xlsx

import (
	"archive/zip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// ErrNotWorkbook reports a valid ZIP archive that holds something else.
var ErrNotWorkbook = errors.New("the archive is not an Excel workbook")

// Workbook is an open workbook.
type Workbook struct {
	Sheets []Sheet // the worksheets that have cells with content, in the order of their tabs

	files    map[string]*zip.File // by lower-case name
	date1904 bool                 // days count from 1904, as in Excel for Mac until 2008
	styles   []numberFormat       // by the style index of a cell

	// Shared string i is the range of sharedText between offsets i and i+1 of sharedOffsets.
	sharedText, sharedOffsets blockBuffer
}

// offsetBytes is the size of an entry of Workbook.sharedOffsets.
const offsetBytes = 4

// Sheet describes a worksheet.
type Sheet struct {
	Name   string
	Hidden bool
	part   string
}

// Open reads file to its end, and loads everything but the rows. It calls reserve before it
// allocates memory that the Workbook keeps, and returns any error of that call.
func Open(file io.Reader, reserve func(bytes int64) error) (*Workbook, error) {
	return open(file, &memoryBudget{remaining: MemoryBytesMax, reserve: reserve})
}

// OpenAt is like Open for a file that remains readable, and so need not be held in memory.
func OpenAt(file io.ReaderAt, size int64, reserve func(bytes int64) error) (*Workbook, error) {
	if size > MemoryBytesMax {
		return nil, errTooLarge
	}
	return openAt(file, size, &memoryBudget{remaining: MemoryBytesMax - size, reserve: reserve})
}

func open(file io.Reader, budget *memoryBudget) (*Workbook, error) {
	content := &blockBuffer{budget: budget}
	if _, err := io.Copy(content, file); err != nil {
		return nil, err
	}
	return openAt(content, content.size, budget)
}

func openAt(content io.ReaderAt, size int64, budget *memoryBudget) (*Workbook, error) {
	limiter := &directoryLimiter{file: content, remaining: directoryBytesMax}
	archive, err := zip.NewReader(limiter, size)
	if err != nil {
		return nil, fmt.Errorf("the file is incomplete or damaged: %w", err)
	}
	limiter.remaining = math.MaxInt64
	w := &Workbook{
		files:         map[string]*zip.File{},
		sharedText:    blockBuffer{budget: budget},
		sharedOffsets: blockBuffer{budget: budget},
	}
	for _, f := range archive.File {
		w.files[unicode15.ToLower(strings.ReplaceAll(f.Name, `\`, "/"))] = f
	}
	if w.files["_rels/.rels"] == nil {
		return nil, ErrNotWorkbook
	}
	if err := w.load(); err != nil {
		return nil, err
	}
	return w, nil
}

func (w *Workbook) load() error {
	root, err := w.loadRelationships("")
	if err != nil {
		return err
	}
	name := root.byType["officeDocument"]
	p := w.openListPart(name)
	if !strings.HasSuffix(name, ".xml") || p.next(0) && p.name() != "workbook" {
		return ErrNotWorkbook
	}
	related, err := w.loadRelationships(name)
	if err != nil {
		return err
	}
	if err := w.loadSheets(p, related); err != nil {
		return err
	}
	if err := w.loadStyles(related.byType["styles"]); err != nil {
		return err
	}
	return w.loadSharedStrings(related.byType["sharedStrings"])
}

// relationships holds the names of the parts to which one part refers.
type relationships struct {
	byID, byType map[string]string
	tables       []string
}

// loadRelationships returns the relationships of a part, or of the archive if name is empty.
func (w *Workbook) loadRelationships(name string) (relationships, error) {
	dir, base := path.Split(name)
	related := relationships{byID: map[string]string{}, byType: map[string]string{}}
	p := w.openListPart(dir + "_rels/" + base + ".rels")
	for p.next(0) {
		target, absolute := strings.CutPrefix(p.attr("Target"), "/")
		if !absolute {
			target = path.Join(dir, target)
		}
		related.byID[p.attr("Id")] = target
		related.byType[path.Base(p.attr("Type"))] = target
		if path.Base(p.attr("Type")) == "table" {
			related.tables = append(related.tables, target)
		}
	}
	return related, p.err
}

func (w *Workbook) loadSheets(p *part, related relationships) error {
	for count := 0; p.next(0); {
		switch p.name() {
		case "workbookPr": // An extension has a second element of this name.
			w.date1904 = w.date1904 || p.attr("date1904") == "1" || p.attr("date1904") == "true"
		case "sheet":
			count++
			if count > sheetsMax {
				return fmt.Errorf("it has more than %d sheets", sheetsMax)
			}
			sheet := Sheet{Name: unescape(p.attr("name")), part: related.byID[p.attr("id")]}
			sheet.Hidden = p.attr("state") == "hidden" || p.attr("state") == "veryHidden"
			if !w.isEmpty(sheet) {
				w.Sheets = append(w.Sheets, sheet)
			}
		}
	}
	return p.err
}

// isEmpty reports whether a sheet is readable and has neither values nor formulas.
func (w *Workbook) isEmpty(sheet Sheet) bool {
	p := w.openPart(sheet.part)
	for p.next(0) {
		if name := p.name(); name == "v" || name == "is" || name == "f" {
			return false
		}
	}
	return p.err == nil
}

func (w *Workbook) loadStyles(name string) error {
	if name == "" {
		return nil
	}
	formats := builtinFormats()
	p := w.openListPart(name)
	section := ""
	for p.next(0) {
		id, _ := strconv.Atoi(p.attr("numFmtId")) // The default is 0, General.
		switch {
		case p.depth == 2:
			section = p.name()
		case section == "numFmts" && p.name() == "numFmt":
			formats[id] = parseFormat(p.attr("formatCode"))
		case section == "cellXfs" && p.name() == "xf":
			w.styles = append(w.styles, formats[id])
		}
	}
	return p.err
}

func (w *Workbook) loadSharedStrings(name string) error {
	if w.files[unicode15.ToLower(name)] == nil {
		return nil // A cell that needs the table reports that its string is missing.
	}
	p := w.openPart(name)
	err := w.appendSharedString("") // This writes the first offset.
	for err == nil && p.next(0) {
		if p.name() == "si" {
			err = w.appendSharedString(p.richText())
		}
	}
	return errors.Join(err, p.err)
}

func (w *Workbook) appendSharedString(s string) error {
	if _, err := w.sharedText.Write([]byte(s)); err != nil {
		return err
	}
	_, err := w.sharedOffsets.Write(binary.LittleEndian.AppendUint32(nil, uint32(w.sharedText.size&math.MaxUint32)))
	return err
}

func (w *Workbook) sharedString(index string) (string, error) {
	var offsets [2 * offsetBytes]byte
	i, err := strconv.ParseInt(strings.TrimSpace(index), 10, 32)
	if err == nil {
		_, err = w.sharedOffsets.ReadAt(offsets[:], i*offsetBytes)
	}
	if err != nil {
		return "", fmt.Errorf("the shared string %.20q is missing", index)
	}
	start := binary.LittleEndian.Uint32(offsets[:])
	text := make([]byte, binary.LittleEndian.Uint32(offsets[offsetBytes:])-start)
	_, err = w.sharedText.ReadAt(text, int64(start))
	return string(text), err
}
