package salvage

import (
	"bufio"
	"errors"
	"fmt"

	"github.com/klauspost/compress/gzip"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// outputPart holds the items of one kind for an output file. It is one member of the dump's JSON
// object, such as "Docs":[…], as a gzip stream, and is kept in a temporary file until the output is
// assembled. Each part has a goroutine that compresses its blocks; finish stops that goroutine.
type outputPart struct {
	fs         vfs.FS
	name       string
	block      []byte      // the block being filled
	fullBlocks chan []byte // blocks for the compressor; capacity 2 keeps the compressor busy
	freeBlocks chan []byte // blocks back from the compressor; capacity 4 holds all blocks
	done       chan error  // the compressor's result; capacity 1
	items      int64
	// size of the items' JSON text, before compression
	textBytes int64

	finished bool

	file      vfs.File
	fileBytes int64 // compressed size; owned by the compressor until it sends on done
}

// createPart creates the named file for items of one kind, and starts its compressor.
func createPart(fsys vfs.FS, name string, kind dump.Kind) (*outputPart, error) {
	file, err := fsys.Open(name, vfs.Write|vfs.Create)
	if err != nil {
		return nil, err
	}
	if err := file.Truncate(0); err != nil {
		return nil, errors.Join(fmt.Errorf("truncate %s: %w", name, err), file.Close())
	}
	p := &outputPart{
		fs: fsys, name: name, file: file,
		fullBlocks: make(chan []byte, 2), freeBlocks: make(chan []byte, 4), done: make(chan error, 1),
	}
	for range cap(p.freeBlocks) {
		p.freeBlocks <- nil
	}
	go func() { p.done <- p.compress() }()
	p.block = append(<-p.freeBlocks, ",\n\""+kind.Member()+`":[`...)
	return p, nil
}

// add adds an item, whose JSON text appendJSON appends. A write error is only reported by finish.
func (p *outputPart) add(appendJSON func(dst []byte) []byte) {
	if p.items > 0 {
		p.block = append(p.block, ',')
	}
	p.block = append(p.block, '\n')
	before := len(p.block)
	p.block = appendJSON(p.block)
	p.items++
	p.textBytes += int64(len(p.block) - before)
	if len(p.block) >= dumpBlockBytes {
		p.fullBlocks <- p.block
		p.block = <-p.freeBlocks
	}
}

// compress compresses blocks until p.fullBlocks is closed. After an error it discards the remaining
// blocks.
func (p *outputPart) compress() error {
	// gzip writes only a few hundred bytes at a time
	file := bufio.NewWriterSize(&appender{file: p.file, end: &p.fileBytes}, fileBlockBytes)
	zip, err := gzip.NewWriterLevel(file, gzip.BestSpeed)
	for block := range p.fullBlocks {
		if err == nil {
			_, err = zip.Write(block)
		}
		if cap(block) > 4*dumpBlockBytes {
			block = nil // release the memory of a huge item
		}
		p.freeBlocks <- block[:0]
	}
	if err != nil {
		return err
	}
	if err := zip.Close(); err != nil {
		return err
	}
	return file.Flush()
}

// finish closes the array of items, and waits for the compressor.
func (p *outputPart) finish() error {
	p.finished = true
	p.block = append(p.block, "\n]"...)
	p.fullBlocks <- p.block
	close(p.fullBlocks)
	return <-p.done
}

// remove closes the file and removes it.
func (p *outputPart) remove() error { return errors.Join(p.file.Close(), p.fs.Remove(p.name)) }
