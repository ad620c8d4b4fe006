package etl

import (
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

const PositionsBytesMax = positionsBytesMax

var TruncateMessage = truncateMessage

// TaskKind returns the task kind for ETL through a type of connection string.
func TaskKind(t connection.Type) string { return string(t) + "Etl" }
