// Package geo implements points and shapes on the Earth or on a plane: parsing, spatial relations,
// and a grid for indexing them.
//
// Start at Parse (wkt.go) for the WKT syntax, and at Space.Within and Space.Intersects (relate.go).
// Grid (grid.go) numbers cells along a Z-order curve, so that nearby points mostly have nearby
// numbers. A tree sorted by these numbers finds the candidates for a shape.
//
// Lines and edges are straight in longitude and latitude, as on a map; they are not geodesics. A
// shape that is written wider than 180 degrees is taken to cross the antimeridian instead
// (antimeridian.go). Circles and distances are computed on a sphere with the Earth's mean radius.
// All functions are pure.
package geo
