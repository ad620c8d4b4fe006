// Package xlsx reads the cell values of Excel workbooks (ECMA-376, part 1) in bounded memory.
//
// Start at Open and Rows.Next. A workbook is a ZIP archive of XML files, called parts. Its
// directory is at the end, and cells refer to a table of shared strings, so the compressed file and
// that table are held in memory, up to MemoryBytesMax. Sheets are streamed one row at a time.
//
// The package opens no files, starts no goroutines and takes no locks. Its types are not safe for
// concurrent use.
package xlsx
