package workload

import (
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
	"github.com/rookerydb/rookery/internal/query/index/vector/vectortest"
)

const (
	vectorDimensions = 768 // of the generators
	// vectorQueries is large enough that the queries do not find their data in the processor's cache.
	// Recall is measured on the first recallQueries.
	vectorQueries = 2000
	recallQueries = 500
	// VectorResults is the number of neighbors that a query asks for.
	VectorResults = 10

	fashionDir = "/usr/share/datasets/fashion-mnist/" // from Debian's package dataset-fashion-mnist
)

// A VectorRow is a document with a vector of length 1, and two fields for filters.
type VectorRow struct {
	Number int
	Vector []float32
}

// The fields of a VectorRow. Tag is independent of the vector, and evenly spread below tagLimit.
// Axis is one of its components, so a filter on it excludes the neighborhood of most queries.
const (
	TagField  = "Tag"
	AxisField = "Axis"
	tagLimit  = 10_000
)

// Field returns the value of TagField or AxisField.
func (r VectorRow) Field(name string) int {
	if name == TagField {
		return r.Number % tagLimit * 7919 % tagLimit
	}
	return int(r.Vector[len(r.Vector)*13/25] * 1e6)
}

// A VectorFilter accepts the rows whose Field is less than Limit. The zero value accepts all rows.
type VectorFilter struct {
	Field string
	Limit int
}

type vectorData struct {
	rows    []VectorRow
	queries [][]float32
}

// loadVectorData returns up to count rows of a data set. Each seed gives a generator other topics.
func loadVectorData(name string, count int, seed uint64) (d vectorData, err error) {
	var vectors [][]float32
	generators := map[string]func(uint64, int) *vectortest.Generator{"clustered": vectortest.Clustered, "unclustered": vectortest.Unclustered}
	switch {
	case generators[name] != nil:
		g := generators[name](seed, vectorDimensions)
		for i := range vectorQueries + count {
			vectors = append(vectors, g.Vector(i-vectorQueries))
		}
	case name == "fashion":
		if vectors, err = appendImages(nil, "t10k-images-idx3-ubyte.gz"); err == nil {
			vectors, err = appendImages(vectors[:vectorQueries], "train-images-idx3-ubyte.gz")
		}
	case strings.HasSuffix(name, ".fvecs"):
		vectors, err = readFvecs(name)
	}
	if err == nil && len(vectors) <= vectorQueries {
		err = fmt.Errorf("-data %q: use clustered, unclustered, fashion, or a .fvecs file with over %d vectors", name, vectorQueries)
	}
	if err != nil {
		return d, err
	}
	d.queries = vectors[:vectorQueries]
	for i, x := range vectors[vectorQueries:min(len(vectors), vectorQueries+count)] {
		d.rows = append(d.rows, VectorRow{i, x})
	}
	return d, nil
}

func appendImages(dst [][]float32, name string) ([][]float32, error) {
	const headerBytes, pixels = 16, 28 * 28
	file, err := os.Open(fashionDir + name)
	if err != nil {
		return nil, fmt.Errorf("%w: install dataset-fashion-mnist", err)
	}
	defer file.Close()
	reader, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(reader)
	for image := range slices.Chunk(data[min(headerBytes, len(data)):], pixels) {
		x := make([]float32, pixels)
		for i, pixel := range image {
			x[i] = float32(pixel)
		}
		dst = append(dst, vectortest.Normalize(x))
	}
	return dst, err
}

// readFvecs reads a file in which each vector is its length, followed by its floats.
func readFvecs(name string) (vectors [][]float32, err error) {
	data, err := os.ReadFile(name)
	if len(data) < 4 {
		return nil, err
	}
	options := embedding.Options{Dimensions: int(binary.LittleEndian.Uint16(data))}
	for record := range slices.Chunk(data, 4+4*options.Dimensions) {
		v, err := options.FromBytes(record[min(4, len(record)):])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		vectors = append(vectors, vectortest.Normalize(v.Decode(make([]float32, v.Dimensions))))
	}
	return vectors, nil
}

// neighbors returns the true results of the first recallQueries queries, for each filter.
func (d vectorData) neighbors(filters ...VectorFilter) map[VectorFilter][]vectortest.Neighbors {
	all := map[VectorFilter][]vectortest.Neighbors{}
	for _, f := range filters {
		all[f] = slices.Repeat([]vectortest.Neighbors{{K: VectorResults}}, recallQueries)
	}
	var scores [recallQueries]float32
	for _, row := range d.rows {
		encoded := embedding.Encode(row.Vector, embedding.Single).Data
		for i := range scores {
			scores[i] = kernel.Dot(d.queries[i], encoded)
		}
		for f, neighbors := range all {
			if f.Field == "" || row.Field(f.Field) < f.Limit {
				for i, score := range scores {
					neighbors[i].Add(row.Number, score)
				}
			}
		}
	}
	return all
}

// filter returns a filter that accepts about the given share of the rows.
func (d vectorData) filter(field string, share float64) VectorFilter {
	values := make([]int, len(d.rows))
	for i, row := range d.rows {
		values[i] = row.Field(field)
	}
	slices.Sort(values)
	return VectorFilter{field, values[int(share*float64(len(values)-1))] + 1}
}
