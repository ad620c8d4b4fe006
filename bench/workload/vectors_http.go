package workload

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/bench/dataset"
	"github.com/rookerydb/rookery/internal/query/embedding"
)

// HTTPVectors runs the vector workloads on Rookery.
type HTTPVectors struct {
	Bin       string
	Encrypted bool
}

// Start starts a server with an empty database.
func (v HTTPVectors) Start(dir string, cgroup Cgroup) (VectorServer, error) {
	server := Server{Bin: v.Bin, Args: []string{"--Security.UnsecuredEncryption.Allowed=true"}, cgroup: cgroup}
	s := &httpVectorServer{httpApplicationServer{options: HTTPApplication{Server: server}, dir: dir}}
	if err := s.Start(); err != nil {
		return nil, err
	}
	if err := v.createDatabase(&httpDatabase{host: s.host}); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (v HTTPVectors) createDatabase(server *httpDatabase) error {
	if v.Encrypted {
		key := base64.StdEncoding.AppendEncode(nil, []byte("a key for data that is no secret"))
		if err := server.doOnNewConn("POST", "/admin/secrets?name="+DatabaseName(0), key); err != nil {
			return err
		}
	}
	return server.doOnNewConn("PUT", "/admin/databases?name="+DatabaseName(0), fmt.Appendf(nil, `{"Encrypted":%t}`, v.Encrypted))
}

type httpVectorServer struct{ httpApplicationServer }

func (s *httpVectorServer) withConn(use func(*httpApplicationConn) error) error {
	conn, err := s.httpApplicationServer.Connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	return use(conn.(*httpApplicationConn))
}

func (s *httpVectorServer) Encode(query []float32) []byte {
	return base64.StdEncoding.AppendEncode(nil, embedding.Encode(query, embedding.Single).Data)
}

func vectorBody(row VectorRow) map[string]any {
	return map[string]any{TagField: row.Field(TagField), AxisField: row.Field(AxisField), "V": embedding.Encode(row.Vector, embedding.Single).Data}
}

func (s *httpVectorServer) Load(rows []VectorRow) error {
	return s.withConn(func(c *httpApplicationConn) error {
		return c.Load(len(rows), func(i int) dataset.Document {
			return dataset.Document{ID: strconv.Itoa(rows[i].Number), Collection: "Items", Body: vectorBody(rows[i])}
		})
	})
}

func (s *httpVectorServer) CreateIndex() error { return s.putIndex(1) }

func (s *httpVectorServer) putIndex(effort float64) error {
	return s.sendAndWait("PUT", "/admin/indexes", json.RawMessage(fmt.Sprintf(`{"Indexes":[{"Name":"Items",
		"Maps":["from d in docs.Items select new { d.Tag, d.Axis, V = CreateVector(d.V) }"],
		"Fields":{"V":{"Vector":{"SourceEmbeddingType":"Single"}}},"Configuration":{%q:"%v"}}]}`, embedding.EffortSetting, effort)))
}

// sendAndWait sends a request, and waits until the index is up to date.
func (s *httpVectorServer) sendAndWait(method, path string, body any) error {
	return s.withConn(func(c *httpApplicationConn) error {
		request := queryRequest{Query: "from index Items limit 0"}
		request.waitForNonStaleResults()
		return errors.Join(c.sendJSON(method, path, body, nil), c.sendJSON("POST", "/queries", request, &struct{}{}))
	})
}

func (s *httpVectorServer) Update(rows []VectorRow) error {
	var commands []any
	for _, row := range rows {
		body := vectorBody(row)
		body["@metadata"] = map[string]string{"@collection": "Items"}
		commands = append(commands, map[string]any{"Type": "PUT", "Id": strconv.Itoa(row.Number), "Document": body})
	}
	return s.sendAndWait("POST", "/bulk_docs", map[string]any{"Commands": commands})
}

// IndexBytes returns the size of the index's pages, without journals and preallocated space.
func (s *httpVectorServer) IndexBytes() (size int64, err error) {
	var response struct {
		Results []struct {
			Report struct {
				DataFile struct{ UsedSpaceInBytes int64 }
			}
		}
	}
	err = s.withConn(func(c *httpApplicationConn) error {
		return c.sendJSON("GET", "/debug/storage/report?name=Items", nil, &response)
	})
	for _, environment := range response.Results {
		size += environment.Report.DataFile.UsedSpaceInBytes
	}
	return size, err
}

func (s *httpVectorServer) Connect(effort float64, filter VectorFilter) (VectorConn, error) {
	if err := s.putIndex(effort); err != nil {
		return nil, err
	}
	conn, err := s.httpApplicationServer.Connect()
	if err != nil {
		return nil, err
	}
	condition := fmt.Sprintf("vector.search(V, $v, null, %d)", VectorResults)
	if filter.Field != "" {
		condition += fmt.Sprintf(" and %s < %d", filter.Field, filter.Limit)
	}
	prefix := fmt.Sprintf(`{"Query":"from index Items where %s select id() as ID limit %d","QueryParameters":{"v":"`, condition, VectorResults)
	return &httpVectorConn{httpApplicationConn: conn.(*httpApplicationConn), prefix: prefix}, nil
}

type httpVectorConn struct {
	*httpApplicationConn
	prefix  string
	request []byte
}

func (c *httpVectorConn) Search(query []byte, found *[]int) error {
	c.request = append(append(append(c.request[:0], c.prefix...), query...), `"}}`...)
	if found == nil {
		return c.send("POST", "/queries", c.request)
	}
	var response struct {
		Results []struct {
			ID int `json:",string"`
		}
	}
	err := c.sendJSON("POST", "/queries", json.RawMessage(c.request), &response)
	for _, row := range response.Results {
		*found = append(*found, row.ID)
	}
	return err
}
