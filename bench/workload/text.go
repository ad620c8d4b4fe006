package workload

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// TextDatabase is a full-text search engine under measurement. Texts are identified by number.
type TextDatabase interface {
	// Store makes the first count texts available to Index.
	Store(count uint64) error
	// Index builds a full-text index with positions over all stored texts, and waits until it is
	// complete.
	Index() error
	// Search queries the ten best matches for words. A match need not contain all of the words.
	Search(words string) error
	Close() error
}

// Names of the full-text workloads, in the order in which a round runs them.
const (
	TextIndex  = "text/index"  // texts indexed per second
	TextSearch = "text/search" // top-ten queries per second, by one client
)

func textWorkloads() []string { return []string{TextIndex, TextSearch} }

const (
	vocabularySize = 30_000 // number of distinct words
	textWords      = 100    // words per text
	queryWords     = 2      // words per query
)

// Texts generates texts whose word frequencies follow a Zipf distribution, as in natural language.
// The same number always gives the same text.
type Texts struct{ words []string }

func newTexts() *Texts {
	t := &Texts{}
	rng := rand.New(rand.NewPCG(seed, vocabularySize))
	for range vocabularySize {
		word := make([]byte, 3+rng.IntN(8))
		for i := range word {
			word[i] = byte('a' + rng.IntN(26))
		}
		t.words = append(t.words, string(word))
	}
	return t
}

// Text returns text i, which consists of lowercase words separated by spaces.
func (t *Texts) Text(i uint64) string { return strings.Join(t.pickWords(i, textWords), " ") }

// pickWords returns the first count words of text i. They are drawn from the vocabulary by rank,
// with a probability proportional to (4+rank) to the power of -1.1.
func (t *Texts) pickWords(i uint64, count int) []string {
	rng := rand.NewZipf(rand.New(rand.NewPCG(seed, i)), 1.1, 4, vocabularySize-1)
	words := make([]string, count)
	for k := range words {
		words[k] = t.words[rng.Uint64()]
	}
	return words
}

// RunText measures full-text search, and returns a Result for each workload. For each round, it
// calls open to create a database in a new directory.
func RunText(c *Config, subject string, open func(dir string, texts *Texts) (TextDatabase, error)) ([]Result, error) {
	dir, err := c.prepare(textWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	collected := results{subject: subject}
	texts := newTexts()
	for n := range c.Rounds {
		data := filepath.Join(dir, fmt.Sprintf("round-%d", n+1))
		db, err := open(data, texts)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", subject, err)
		}
		err = runTextRound(c, &collected, db, texts)
		if closeErr := db.Close(); err == nil {
			err = closeErr
		}
		if err == nil {
			err = os.RemoveAll(data)
		}
		if err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
	}
	return collected.list, nil
}

func runTextRound(c *Config, collected *results, db TextDatabase, texts *Texts) error {
	count := uint64(200_000)
	if c.Short {
		count = 2_000
	}
	if err := db.Store(count); err != nil {
		return err
	}
	began := time.Now()
	if err := db.Index(); err != nil {
		return fmt.Errorf("%s: %w", TextIndex, err)
	}
	collected.add(TextIndex, "1/s", float64(count)/time.Since(began).Seconds())
	if !c.wants(TextSearch) {
		return nil
	}
	queries := uint64(0)
	rate, err := measure(c, 1, func(int) (func() error, int) {
		return func() error { // the words of a query are the first words of a stored text, so it has a match
			queries++
			return db.Search(strings.Join(texts.pickWords(queries%count, queryWords), " "))
		}, 1
	}, nil)
	if err != nil {
		return fmt.Errorf("%s: %w", TextSearch, err)
	}
	collected.add(TextSearch, "1/s", rate)
	return nil
}

// RunHTTPText calls RunText for a server that speaks Rookery's protocol.
func RunHTTPText(c *Config, subject string, s Server) ([]Result, error) {
	if err := s.validate(); err != nil {
		return nil, err
	}
	return RunText(c, subject, func(dir string, texts *Texts) (TextDatabase, error) {
		db, err := s.open(dir, func(dst []byte, i uint64) []byte {
			return fmt.Appendf(dst, `{"Text":%q,"@metadata":{"@collection":"Texts"}}`, texts.Text(i))
		})
		if err != nil {
			return nil, err
		}
		conn, err := db.Connect()
		if err != nil {
			return nil, errors.Join(err, db.Close())
		}
		return &httpTexts{Database: db, conn: conn.(*httpConn)}, nil
	})
}

// httpTexts is a TextDatabase that stores its texts as documents on a server.
type httpTexts struct {
	Database
	conn *httpConn // connection of the single search client
}

func (d *httpTexts) Store(count uint64) error {
	c, err := d.Connect() // not d.conn, because the server may close the connection after a bulk insert
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Load(0, count)
}

// Index defines the full-text index, and waits for it by running a query whose results are ignored.
func (d *httpTexts) Index() error {
	db := d.conn.db
	const definition = `{"Indexes":[{"Name":"Texts","Maps":["from t in docs.Texts select new { t.Text }"],"Fields":{"Text":{"Indexing":"Search"}}}]}`
	if err := db.doOnNewConn("PUT", db.base+"/admin/indexes", []byte(definition)); err != nil {
		return err
	}
	return db.queryNonStale("from index 'Texts' where search(Text, 'nothing') limit 1")
}

func (d *httpTexts) Search(words string) error {
	return d.conn.doExpectSuccess("POST", d.conn.db.base+"/queries",
		fmt.Appendf(nil, `{"Query":"from index 'Texts' where search(Text, $w) order by score() limit 10","QueryParameters":{"w":%q}}`,
			words))
}

func (d *httpTexts) Close() error {
	d.conn.Close()
	return d.Database.Close()
}
