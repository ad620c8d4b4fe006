// Package geo implements points and shapes on the Earth or on a plane: parsing, spatial relations,
// and a grid for indexing them.
//
// Start at Parse (wkt.go) for the WKT (well-known text) syntax, and at Space.Within and
// Space.Intersects (relate.go). Grid (grid.go) numbers cells along a Z-order curve, so that nearby
// points mostly have nearby numbers. An index that is sorted by these numbers therefore finds the
// candidates for a shape with a few range scans.
//
// Lines and edges are straight in longitude and latitude, as on a map; they are not geodesics. A
// segment whose ends are more than 180 degrees of longitude apart takes the shorter route, across
// the antimeridian (antimeridian.go). Circles and distances are computed on a sphere with the
// Earth's mean radius. All functions are pure.
package geo
