package sampledata

import (
	"fmt"
	"iter"
	"time"
)

// territory is a part of a region that an employee is responsible for. Area is its telephone area
// code.
type territory struct {
	Code string
	Name string
	Area string
}

// region is a document in the collection Regions.
type region struct {
	Name        string
	Territories []territory
	Metadata    metadata `json:"@metadata"`
}

// employee is a document in the collection Employees.
type employee struct {
	LastName    string
	FirstName   string
	Title       string
	Address     address
	HiredAt     date
	Birthday    date
	HomePhone   string
	Extension   string
	ReportsTo   *string
	Notes       []string
	Territories []string // territory codes, in ascending order
	Metadata    metadata `json:"@metadata"`
}

// territoriesPerRegion is the number of territories in each region. Their codes are region*1000
// plus 10, 20, and so on.
const territoriesPerRegion = 13

func territoryCode(region, i int) string { return fmt.Sprintf("%d%03d", region, 10*(i+1)) }

// regions yields the four regions, named after compass directions, with their territories.
func (g *generator) regions() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for i, name := range regionNames {
			doc := region{Name: name, Metadata: metadata{"Regions"}}
			for k := range territoriesPerRegion {
				p := places[(i*territoriesPerRegion+k)%len(places)]
				doc.Territories = append(doc.Territories, territory{territoryCode(i+1, k), p.city, p.areaCode})
			}
			if !yield(documentID("regions", i+1), doc) {
				return
			}
		}
	}
}

// employees yields the nine employees. The second leads the company, the fifth manages the sales
// office, and all others report to one of these two.
func (g *generator) employees() iter.Seq2[string, any] {
	boss := documentID("employees", 2)
	salesManager := documentID("employees", 5)
	return func(yield func(string, any) bool) {
		for i, person := range staff {
			office := places[i%2*7] // employees alternate between two offices, places[0] and places[7]
			doc := employee{
				LastName:    person.last,
				FirstName:   person.first,
				Title:       person.title,
				Address:     g.newAddress(office),
				HiredAt:     date(time.Date(1992, time.April, 1, 0, 0, 0, 0, time.UTC).AddDate(0, 0, g.intBetween(0, 950))),
				Birthday:    date(time.Date(1940, time.January, 3, 0, 0, 0, 0, time.UTC).AddDate(0, 0, g.intBetween(0, 9900))),
				HomePhone:   g.newPhone(office),
				Extension:   fmt.Sprintf("%d", g.intBetween(200, 5999)),
				Notes:       []string{person.note},
				Territories: g.newTerritories(i),
				Metadata:    metadata{"Employees"},
			}
			switch {
			case i == 1: // reports to no other employee
			case i < 5 || i == 7:
				doc.ReportsTo = &boss
			default:
				doc.ReportsTo = &salesManager
			}
			if !yield(documentID("employees", i+1), doc) {
				return
			}
		}
	}
}

// newTerritories returns the codes of consecutive territories of one region for employee i.
func (g *generator) newTerritories(i int) []string {
	first := g.intBetween(0, territoriesPerRegion-8)
	codes := []string{}
	for k := range g.intBetween(2, 7) {
		codes = append(codes, territoryCode(i%regionCount+1, first+k))
	}
	return codes
}
