package clusterdata

// The lists of a record's members.
var Carried, Secret, LeftOut = carried, secret, leftOut
