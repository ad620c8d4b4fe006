package sampledata

import (
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// contact is the contact person of a company or supplier.
type contact struct {
	Name  string
	Title string
}

// address is the postal address of a company, a person or a delivery.
type address struct {
	Line1      string
	Line2      *string
	City       string
	Region     *string
	PostalCode string
	Country    string
	Location   location
}

// location is a point in degrees. North and east are positive.
type location struct {
	Latitude  degrees
	Longitude degrees
}

// company is a document in the collection Companies, which holds the customers.
type company struct {
	ExternalID string `json:"ExternalId"` // five-letter customer code
	Name       string
	Contact    contact
	Address    address
	Phone      string
	Fax        *string
	Metadata   metadata `json:"@metadata"`
}

// supplier is a document in the collection Suppliers.
type supplier struct {
	Name     string
	Contact  contact
	Address  address
	Phone    string
	Fax      *string
	HomePage *string
	Metadata metadata `json:"@metadata"`
}

// companies generates and yields the customers, and keeps them in g for the orders.
func (g *generator) companies() iter.Seq2[string, any] {
	taken := map[string]bool{}
	for range companyCount {
		surname := g.takeSurname()
		name := fmt.Sprintf(pick(g, companyNameFormats), surname)
		city := pick(g, places)
		g.customers = append(g.customers, company{
			ExternalID: externalID(name, taken),
			Name:       name,
			Contact:    g.newContact(),
			Address:    g.newAddress(city),
			Phone:      g.newPhone(city),
			Fax:        g.newFax(city),
			Metadata:   metadata{"Companies"},
		})
	}
	return func(yield func(string, any) bool) {
		for i, c := range g.customers {
			if !yield(documentID("companies", i+1), c) {
				return
			}
		}
	}
}

// suppliers yields the suppliers.
func (g *generator) suppliers() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for i := range supplierCount {
			surname := g.takeSurname()
			city := pick(g, places)
			doc := supplier{
				Name:     fmt.Sprintf(pick(g, supplierNameFormats), surname),
				Contact:  g.newContact(),
				Address:  g.newAddress(city),
				Phone:    g.newPhone(city),
				Fax:      g.newFax(city),
				Metadata: metadata{"Suppliers"},
			}
			if g.rand.IntN(5) == 0 {
				homePage := "http://" + unicode15.ToLower(surname) + ".example/"
				doc.HomePage = &homePage
			}
			if !yield(documentID("suppliers", i+1), doc) {
				return
			}
		}
	}
}

// externalID returns a unique code of five capital letters, and marks it as taken. It starts with
// the first letters of name, and increments the last one until the code is unused.
func externalID(name string, taken map[string]bool) string {
	letters := make([]byte, 0, 5)
	for _, r := range unicode15.ToUpper(name) {
		if r >= 'A' && r <= 'Z' && len(letters) < 5 {
			letters = append(letters, byte(r))
		}
	}
	for taken[string(letters)] {
		letters[4] = 'A' + (letters[4]-'A'+1)%26
	}
	taken[string(letters)] = true
	return string(letters)
}

func (g *generator) newContact() contact {
	return contact{Name: pick(g, firstNames) + " " + pick(g, surnames), Title: pick(g, contactTitles)}
}

// newAddress returns a random address in city, whose location is within 0.03 degrees of the center.
func (g *generator) newAddress(city place) address {
	a := address{
		Line1:      fmt.Sprintf("%d %s", g.intBetween(1, 240), pick(g, streets)),
		City:       city.city,
		PostalCode: postalCode(g, city.postal),
		Country:    city.country,
		Location:   location{city.latitude + degrees(g.intBetween(-300, 300)), city.longitude + degrees(g.intBetween(-300, 300))},
	}
	if city.region != "" {
		a.Region = &city.region
	}
	if g.rand.IntN(12) == 0 {
		floor := fmt.Sprintf("Floor %d", g.intBetween(1, 9))
		a.Line2 = &floor
	}
	return a
}

// postalCode fills in a pattern: each 9 becomes a random digit, each A a random capital letter, and
// other characters are kept.
func postalCode(g *generator, pattern string) string {
	code := []byte(pattern)
	for i, c := range code {
		switch c {
		case '9':
			code[i] = byte('0' + g.rand.IntN(10))
		case 'A':
			code[i] = byte('A' + g.rand.IntN(26))
		}
	}
	return string(code)
}

func (g *generator) newPhone(city place) string {
	return fmt.Sprintf("(%s) 555-01%02d", city.areaCode, g.rand.IntN(100))
}

// newFax returns a fax number, or nil in one third of the cases.
func (g *generator) newFax(city place) *string {
	if g.rand.IntN(3) == 0 {
		return nil
	}
	number := g.newPhone(city)
	return &number
}
