package main

import (
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/bench/workload"
)

func runVectors(args []string) error {
	flags := flag.NewFlagSet("peers vectors", flag.ExitOnError)
	config, options := workload.Flags(flags), workload.VectorFlags(flags)
	bin := flags.String("bin", "bin/rookery", "Rookery's program")
	postgresBin := flags.String("pgvector", "", "folder with the programs of a PostgreSQL that has pgvector")
	names := flags.String("subjects", "rookery,pgvector", "any of rookery, encrypted and pgvector, with commas between")
	if err := flags.Parse(args); err != nil {
		return err
	}
	var subjects []workload.VectorSubject
	for name := range strings.SplitSeq(*names, ",") {
		subject := workload.VectorSubject{Name: name}
		switch name {
		case "rookery", "encrypted":
			subject.Start = workload.HTTPVectors{Bin: *bin, Encrypted: name == "encrypted"}.Start
		case "pgvector":
			if *postgresBin == "" {
				return &notInstalledError{"run 'micromamba create -p DIR -c conda-forge postgresql pgvector', and pass -pgvector DIR/bin"}
			}
			subject.Start = func(dir string, cgroup workload.Cgroup) (workload.VectorServer, error) {
				return startPgvector(*postgresBin, dir, cgroup)
			}
		default:
			return fmt.Errorf("-subjects: there is no subject %q", name)
		}
		subjects = append(subjects, subject)
	}
	list, err := workload.RunVectors(config, options, subjects)
	return errors.Join(err, workload.Print(os.Stdout, list, config.JSON))
}

// pgvector is a table with an HNSW index that has the default parameters. The index is built in
// memory, and vectors travel in binary form.
type pgvector struct {
	*postgresCluster
	conn *pgconn.PgConn
}

func startPgvector(bin, dir string, cgroup workload.Cgroup) (s pgvector, err error) {
	if s.postgresCluster, err = newPostgresClusterFrom(bin, dir, cgroup); err != nil {
		return s, err
	}
	if s.conn, err = s.dial(); err != nil {
		return s, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s pgvector) exec(sql string) error { return s.conn.Exec(context.Background(), sql).Close() }

func (pgvector) Encode(x []float32) []byte {
	data := binary.BigEndian.AppendUint32(make([]byte, 0, 4+4*len(x)), uint32(len(x))<<16)
	for _, n := range x {
		data = binary.BigEndian.AppendUint32(data, math.Float32bits(n))
	}
	return data
}

// columns returns the binary form of a row.
func (s pgvector) columns(row workload.VectorRow) [][]byte {
	integer := func(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }
	return [][]byte{integer(row.Number), integer(row.Field(workload.TagField)), integer(row.Field(workload.AxisField)), s.Encode(row.Vector)}
}

var binaryFormat = []int16{1}

func (s pgvector) Load(rows []workload.VectorRow) error {
	const create = "create extension vector; create table items (id int primary key, tag int, axis int, v vector(%d) storage plain)"
	if err := s.exec(fmt.Sprintf(create, len(rows[0].Vector))); err != nil {
		return err
	}
	reader, writer := io.Pipe()
	defer reader.Close()
	go func() {
		defer writer.Close()
		data := append([]byte("PGCOPY\n\xFF\r\n\x00"), make([]byte, 8)...)
		for _, row := range rows {
			columns := s.columns(row)
			data = binary.BigEndian.AppendUint16(data, uint16(len(columns)))
			for _, column := range columns {
				data = append(binary.BigEndian.AppendUint32(data, uint32(len(column))), column...)
			}
			_, _ = writer.Write(data) // CopyFrom reports a failure
			data = data[:0]
		}
	}()
	_, err := s.conn.CopyFrom(context.Background(), reader, "copy items from stdin (format binary)")
	return errors.Join(err, s.exec("create index on items (tag); create index on items (axis)"), s.exec("vacuum analyze items"))
}

func (s pgvector) CreateIndex() error {
	return s.exec("set maintenance_work_mem = '5GB'; create index hnsw on items using hnsw (v vector_cosine_ops); checkpoint")
}

func (s pgvector) Update(rows []workload.VectorRow) error {
	var batch pgconn.Batch // one transaction
	for _, row := range rows {
		batch.ExecParams("update items set tag = $2, axis = $3, v = $4 where id = $1", s.columns(row), nil, binaryFormat, nil)
	}
	return s.conn.ExecBatch(context.Background(), &batch).Close()
}

func (s pgvector) IndexBytes() (size int64, err error) {
	results, err := s.conn.Exec(context.Background(), "select pg_indexes_size('items')").ReadAll()
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(string(results[0].Rows[0][0]), 10, 64)
}

func (s pgvector) Connect(effort float64, filter workload.VectorFilter) (workload.VectorConn, error) {
	const defaultCandidates, candidatesMax = 40, 1000
	settings, where := fmt.Sprint("set hnsw.ef_search = ", min(candidatesMax, math.Ceil(effort*defaultCandidates))), ""
	if filter.Field == "" {
		settings += "; set enable_seqscan = off"
	} else {
		settings += "; set hnsw.iterative_scan = relaxed_order"
		where = fmt.Sprintf("where %s < %d", filter.Field, filter.Limit)
	}
	conn, err := s.dial()
	if err != nil {
		return nil, err
	}
	ctx := context.Background()
	if err = conn.Exec(ctx, settings).Close(); err == nil {
		_, err = conn.Prepare(ctx, "search", fmt.Sprintf("select id from items %s order by v <=> $1 limit %d", where, workload.VectorResults), nil)
	}
	return pgvectorConn{conn}, err
}

type pgvectorConn struct{ conn *pgconn.PgConn }

func (c pgvectorConn) Close() { _ = c.conn.Close(context.Background()) }

func (c pgvectorConn) Search(query []byte, found *[]int) error {
	rows := c.conn.ExecPrepared(context.Background(), "search", [][]byte{query}, binaryFormat, binaryFormat)
	for found != nil && rows.NextRow() {
		*found = append(*found, int(binary.BigEndian.Uint32(rows.Values()[0])))
	}
	_, err := rows.Close()
	return err
}
