// Package vectortest generates vectors that resemble text embeddings, for tests and benchmarks.
package vectortest

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
)

// A Generator draws vectors x = normalize(m + A·z + u). The mean m and the matrix A are Gaussian,
// with column j of A scaled by 1/√j, and u is uniform noise. z is a Gaussian center plus Gaussian
// noise. Centers with low numbers are more popular. A Generator is safe for concurrent use.
type Generator struct {
	seed    uint64
	mean    []float32
	matrix  [][]byte // encoded rows
	centers [][]float32
	noise   float64
}

// Clustered returns a generator with 1,000 topics. Each seed has other topics.
func Clustered(seed uint64, dimensions int) *Generator {
	return newGenerator(seed, dimensions, 128, 1000, 0.8)
}

// Unclustered returns a generator of vectors that form a single cloud.
func Unclustered(seed uint64, dimensions int) *Generator {
	return newGenerator(seed, dimensions, 64, 1, 1)
}

func newGenerator(seed uint64, dimensions, columns, centers int, noise float64) *Generator {
	r := rand.New(rand.NewPCG(1, 1))
	g := &Generator{seed: seed, mean: gaussian(r, dimensions, 2), noise: noise}
	for range dimensions {
		row := gaussian(r, columns, 1)
		for j := range row {
			row[j] /= float32(math.Sqrt(float64(j + 1)))
		}
		g.matrix = append(g.matrix, embedding.Encode(row, embedding.Single).Data)
	}
	r = rand.New(rand.NewPCG(seed, 2))
	for range centers {
		g.centers = append(g.centers, gaussian(r, columns, 1))
	}
	return g
}

func gaussian(r *rand.Rand, n int, deviation float64) []float32 {
	x := make([]float32, n)
	for i := range x {
		x[i] = float32(r.NormFloat64() * deviation)
	}
	return x
}

// Vector returns the vector with the given number, which may be negative.
func (g *Generator) Vector(number int) []float32 {
	r := rand.New(rand.NewPCG(g.seed, uint64(number)*0x9E3779B97F4A7C15))
	u := r.Float64()
	center := g.centers[int(float64(len(g.centers))*u*u)]
	z := gaussian(r, len(center), g.noise)
	for j := range z {
		z[j] += center[j]
	}
	x := slices.Clone(g.mean)
	for i := range x {
		x[i] += kernel.Dot(z, g.matrix[i]) + 2*r.Float32() - 1
	}
	return Normalize(x)
}

// Normalize scales x to length 1, unless it is zero, and returns it.
func Normalize(x []float32) []float32 {
	var square float32
	for _, n := range x {
		square += n * n
	}
	factor := float32(1 / math.Sqrt(max(float64(square), 1e-30)))
	for i := range x {
		x[i] *= factor
	}
	return x
}

// Neighbors finds the K numbers with the highest scores by brute force.
type Neighbors struct {
	K       int
	Numbers []int // the best first
	scores  []float32
}

// Add offers a number with its score.
func (n *Neighbors) Add(number int, score float32) {
	i := len(n.scores)
	for i > 0 && n.scores[i-1] < score {
		i--
	}
	if i < n.K {
		size := min(n.K, len(n.scores)+1)
		n.scores = slices.Insert(n.scores, i, score)[:size]
		n.Numbers = slices.Insert(n.Numbers, i, number)[:size]
	}
}

// Recall returns the share of the neighbors that found contains.
func (n *Neighbors) Recall(found []int) float64 {
	missing := slices.DeleteFunc(slices.Clone(n.Numbers), func(number int) bool { return slices.Contains(found, number) })
	return 1 - float64(len(missing))/float64(max(1, len(n.Numbers)))
}
