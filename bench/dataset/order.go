package dataset

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// Field is a field of an order that a query can use.
type Field int

// The fields of an order. The fields before Product have one value per order.
const (
	Company Field = iota
	Employee
	ShipVia
	Country
	PostalCode
	OrderedAt // seconds since the start of 2015
	Freight   // cents
	Total     // cents; the sum of the order's lines
	Product   // one value for each element of the array Lines
	Comment   // one value for each word of a text
)

const (
	secondsPerYear = 365 * 24 * 60 * 60
	firstOrderUnix = 1420070400 // 2015-01-01T00:00:00Z
	linesMin       = 3
	linesMax       = 7
	commentWords   = 8
)

var fields = [...]struct {
	name        string
	cardinality int
	format      string // pads with zeros, so that the strings sort as the integers do
}{
	Company:    {"Company", 1000, "companies/%03d"},
	Employee:   {"Employee", 50, "employees/%02d"},
	ShipVia:    {"ShipVia", 3, "shippers/%d"},
	Country:    {"Country", 20, "country%02d"},
	PostalCode: {"PostalCode", 100_000, "%05d"},
	OrderedAt:  {"OrderedAt", 10 * secondsPerYear, ""},
	Freight:    {"Freight", 50_000, ""},
	Total:      {"Total", 1_400_000, ""},
	Product:    {"Product", 80, "products/%02d"},
	Comment:    {"Comment", 5000, "word%04d"},
}

func (f Field) String() string { return fields[f].name }

// Cardinality returns the number of possible values of the field. The values start at 0.
func (f Field) Cardinality() int { return fields[f].cardinality }

// IsNumber reports whether documents hold the field as a number instead of a string.
func (f Field) IsNumber() bool { return f == Freight || f == Total }

// Value returns v as documents hold it: a float64 or a string.
func (f Field) Value(v int) any {
	if f.IsNumber() {
		return fromCents(v)
	}
	return f.Format(v)
}

// Format returns the text of v, without quotes.
func (f Field) Format(v int) string {
	switch {
	case f.IsNumber():
		return strconv.FormatFloat(fromCents(v), 'f', 2, 64)
	case f == OrderedAt:
		return time.Unix(firstOrderUnix+int64(v), 0).UTC().Format("2006-01-02T15:04:05.0000000")
	}
	return fmt.Sprintf(fields[f].format, v)
}

func fromCents(cents int) float64 { return float64(cents) / 100 }

// Order holds the values of a generated order.
type Order struct {
	Number   int
	Revision int
	Values   [Product]int // by Field

	lineCount  int
	products   [linesMax]int
	prices     [linesMax]int
	quantities [linesMax]int
	words      [commentWords]int
}

// NewOrder generates an order, which depends only on the arguments. The revisions of an order have
// unrelated values.
func NewOrder(number, revision int) Order {
	// The multiplication spreads consecutive numbers over the generator's states.
	rng := rand.New(rand.NewPCG(uint64(revision), uint64(number)*0x9e3779b97f4a7c15))
	o := Order{Number: number, Revision: revision}
	for f := range Total {
		o.Values[f] = rng.IntN(f.Cardinality())
	}
	o.lineCount = linesMin + rng.IntN(linesMax-linesMin+1)
	for i := range o.lineCount {
		o.products[i] = rng.IntN(Product.Cardinality())
		o.prices[i] = 100 + rng.IntN(9900)
		o.quantities[i] = 1 + rng.IntN(20)
		o.Values[Total] += o.prices[i] * o.quantities[i]
	}
	for i := range o.words {
		o.words[i] = Zipf(rng, Comment.Cardinality())
	}
	return o
}

// Zipf returns a number below n, where the probability of k is about proportional to 1/(k+1). It
// inverts the continuous distribution, because rand.Zipf requires an exponent above 1.
func Zipf(rng *rand.Rand, n int) int {
	return min(n-1, int(math.Exp(rng.Float64()*math.Log(float64(2*n+1)))-1)/2)
}

// values returns all values that the order has in a field.
func (o *Order) values(f Field) []int {
	switch f {
	case Product:
		return o.products[:o.lineCount]
	case Comment:
		return o.words[:]
	default:
		return o.Values[f : f+1]
	}
}

// Document is a document to store. Body can be marshaled as JSON and as BSON.
type Document struct {
	ID         string
	Collection string
	Body       any
}

// The collections of the data set.
const (
	Orders    = "Orders"
	Companies = "Companies"
)

// The tags keep the BSON encoder from converting the names to lower case.
type orderBody struct {
	Number     int        `bson:"Number"`
	Revision   int        `bson:"Revision"`
	Company    string     `bson:"Company"`
	Employee   string     `bson:"Employee"`
	ShipVia    string     `bson:"ShipVia"`
	Address    string     `bson:"Address"`
	Country    string     `bson:"Country"`
	PostalCode string     `bson:"PostalCode"`
	OrderedAt  string     `bson:"OrderedAt"`
	Freight    float64    `bson:"Freight"`
	Total      float64    `bson:"Total"`
	Lines      []lineBody `bson:"Lines"`
	Comment    string     `bson:"Comment"`
}

type lineBody struct {
	Product      string  `bson:"Product"`
	Description  string  `bson:"Description"`
	PricePerUnit float64 `bson:"PricePerUnit"`
	Quantity     int     `bson:"Quantity"`
}

// OrderID returns the document ID of an order.
func OrderID(number int) string { return "orders/" + strconv.Itoa(number) }

// Document returns the order as a document of about 1.1 KB.
func (o *Order) Document() Document { return Document{OrderID(o.Number), Orders, o.body()} }

// LargeDocument returns the order with so many additional lines that it has about 1 MB.
func (o *Order) LargeDocument() Document {
	const lineCount = 7300
	body := o.body()
	for revision := 1; len(body.Lines) < lineCount; revision++ {
		other := NewOrder(o.Number, o.Revision+revision)
		body.Lines = append(body.Lines, other.body().Lines...)
	}
	return Document{OrderID(o.Number), Orders, body}
}

func (o *Order) body() *orderBody {
	format := func(f Field) string { return f.Format(o.Values[f]) }
	var words [commentWords]string
	for i, word := range o.words {
		words[i] = Comment.Format(word)
	}
	lines := make([]lineBody, o.lineCount)
	for i := range lines {
		product := Product.Format(o.products[i])
		lines[i] = lineBody{
			Product:      product,
			Description:  "A box of " + product + ", packed and labeled for shipping by road",
			PricePerUnit: fromCents(o.prices[i]),
			Quantity:     o.quantities[i],
		}
	}
	return &orderBody{
		Number:     o.Number,
		Revision:   o.Revision,
		Company:    format(Company),
		Employee:   format(Employee),
		ShipVia:    format(ShipVia),
		Address:    companyName(o.Values[Company]) + ", Receiving Department, 12 Harbor Street",
		Country:    format(Country),
		PostalCode: format(PostalCode),
		OrderedAt:  format(OrderedAt),
		Freight:    fromCents(o.Values[Freight]),
		Total:      fromCents(o.Values[Total]),
		Lines:      lines,
		Comment:    strings.Join(words[:], " "),
	}
}

// OrderDocument returns the first revision of an order.
func OrderDocument(number int) Document {
	o := NewOrder(number, 0)
	return o.Document()
}

// CompanyDocument returns the document that a value of the field Company refers to.
func CompanyDocument(number int) Document {
	return Document{Company.Format(number), Companies, map[string]string{"Name": companyName(number)}}
}

func companyName(number int) string { return "Trading Company " + strconv.Itoa(number) }
