package docstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// checkBody validates the body of a document or revision, and counts its use of a dictionary.
func (c *checker) checkBody(row *table.Row) (savedBytes int64, err error) {
	field := row.Field(fieldData)
	dictionary, savedBytes, err := inspectBody(field)
	if err == nil {
		c.dictionaryUses[dictionary]++
		c.plain, err = c.store.appendBody(c.plain[:0], c.tx, field)
	}
	if err == nil {
		_, err = jsondoc.Check(c.plain)
	}
	if err != nil {
		err = fmt.Errorf("document %q: %w", row.Field(fieldID), err)
	}
	return savedBytes, err
}

// checkDictionaries checks the stored dictionaries and their use counts.
func (c *checker) checkDictionaries() {
	for err := range compression.Check(c.tx) {
		c.report(err)
	}
	delete(c.dictionaryUses, 0)
	for err := range compression.CheckCounts(c.tx, c.dictionaryUses) {
		c.report(err)
	}
}
