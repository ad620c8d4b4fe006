package database

import (
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// An extensionCommand changes attachments, counters or time series, and does not read the lists of
// them in a document.
type extensionCommand interface {
	// documentVector points to the document's change vector in the command's result.
	documentVector() *string
}

func (c *PutAttachment) documentVector() *string    { return &c.Out.DocumentVector }
func (c *DeleteAttachment) documentVector() *string { return &c.DocumentVector }
func (c *CopyAttachment) documentVector() *string   { return &c.Out.DocumentVector }
func (c *MoveAttachment) documentVector() *string   { return &c.Out.DocumentVector }
func (c *ChangeCounters) documentVector() *string   { return &c.Out.ChangeVector }
func (c *ChangeSeries) documentVector() *string     { return &c.Out.DocumentChangeVector }
func (c *CopySeries) documentVector() *string       { return &c.Out.DocumentChangeVector }

// countExtensionCommands returns the number of extension commands at the start of a list.
func countExtensionCommands(commands []Command) int {
	for i, cmd := range commands {
		if _, ok := cmd.(extensionCommand); !ok {
			return i
		}
	}
	return len(commands)
}

// runExtensionCommands is like runRange, but does not write a document for each of many commands.
func (b *Batch) runExtensionCommands(tx *storage.WriteTx, store *bundle.Store, start, end int) error {
	finalVectors, err := store.WithDeferredLists(tx, func() error { return b.runRange(tx, store, start, end) })
	for _, cmd := range b.Commands[start:end] {
		vector := cmd.(extensionCommand).documentVector()
		if final, ok := finalVectors[*vector]; ok {
			*vector = final
		}
	}
	return err
}
