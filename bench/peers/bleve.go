package main

import (
	"fmt"
	"strconv"

	"github.com/blevesearch/bleve/v2"

	"github.com/rookerydb/rookery/bench/workload"
)

// bleveBatchSize is the number of texts per indexing batch. Larger batches were no faster.
const bleveBatchSize = 1000

// bleveIndex is an on-disk bleve index. It stores no documents: the texts are generated as they are
// indexed.
type bleveIndex struct {
	index bleve.Index
	texts *workload.Texts
	count uint64
}

func openBleve(dir string, texts *workload.Texts) (workload.TextDatabase, error) {
	field := bleve.NewTextFieldMapping()
	field.Store, field.DocValues, field.IncludeInAll = false, false, false
	mapping := bleve.NewIndexMapping()
	mapping.DefaultMapping.AddFieldMappingsAt("Text", field)
	index, err := bleve.New(dir, mapping)
	if err != nil {
		return nil, err
	}
	return &bleveIndex{index: index, texts: texts}, nil
}

// Store does nothing but remember count. The method Index generates the texts.
func (b *bleveIndex) Store(count uint64) error {
	b.count = count
	return nil
}

func (b *bleveIndex) Index() error {
	for i := uint64(0); i < b.count; {
		batch := b.index.NewBatch()
		for ; i < b.count && batch.Size() < bleveBatchSize; i++ {
			if err := batch.Index(strconv.FormatUint(i, 10), map[string]any{"Text": b.texts.Text(i)}); err != nil {
				return err
			}
		}
		if err := b.index.Batch(batch); err != nil {
			return err
		}
	}
	return nil
}

// Search requests the 10 best texts that contain any of the words. It returns an error if no text
// matches.
func (b *bleveIndex) Search(words string) error {
	query := bleve.NewMatchQuery(words)
	query.SetField("Text")
	result, err := b.index.Search(bleve.NewSearchRequestOptions(query, 10, 0, false))
	if err != nil {
		return err
	}
	if result.Total == 0 {
		return fmt.Errorf("no text contains any of %q", words)
	}
	return nil
}

func (b *bleveIndex) Close() error { return b.index.Close() }
