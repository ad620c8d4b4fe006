//go:build slim || nobson

package dump

import "errors"

const bsonSupported = false

func bsonToJSON([]byte) ([]byte, error) { return nil, errors.ErrUnsupported }
