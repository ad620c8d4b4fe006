package etl

const PositionsBytesMax = positionsBytesMax

var Message = message
