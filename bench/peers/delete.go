package main

import (
	"context"

	"github.com/rookerydb/rookery/bench/dataset"
	"go.mongodb.org/mongo-driver/v2/bson"
)

// DeleteWhere includes the vacuum, which removes the rows and their index entries.
func (c *postgresApplicationConn) DeleteWhere(f dataset.Field, value string) (int, error) {
	count, err := c.run("delete from {db}.orders where "+sqlField(f)+" = $1", nil, []byte(value))
	if err == nil {
		_, err = c.run("vacuum {db}.orders", nil)
	}
	return int(count), err
}

func (c *mongoApplicationConn) DeleteWhere(f dataset.Field, value string) (int, error) {
	result, err := c.orders.DeleteMany(context.Background(), bson.M{f.String(): value})
	if err != nil {
		return 0, err
	}
	return int(result.DeletedCount), nil
}
