package queuesink_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/unique"
)

// soleSequencer makes a database strict, and accepts all of its write sets.
type soleSequencer struct{}

func (soleSequencer) IsStrict() bool                                  { return true }
func (soleSequencer) LogID() string                                   { return strings.Repeat("A", 22) }
func (soleSequencer) AwaitReady(context.Context) error                { return nil }
func (soleSequencer) AwaitTurn(context.Context, time.Duration) error  { return nil }
func (soleSequencer) StartEpoch(int64)                                {}
func (soleSequencer) Entries(int64) ([]database.Command, bool, error) { return nil, false, nil }

func (soleSequencer) NewContext() (context.Context, context.CancelFunc) {
	return context.WithCancel(context.Background())
}

func (soleSequencer) Append(_ context.Context, set *database.WriteSet) (int64, error) {
	return set.After + 1, nil
}

func TestRun_StoresUniqueViolationAsDeadLetter(t *testing.T) {
	withFixture(t, `put('users/' + this.ID, { N: this.N, '@metadata': { '@collection': 'Users' } })`, func(fx *fixture) {
		indexes := []*unique.Index{unique.NewIndex(unique.Definition{Collection: "Users", Fields: []string{"N"}})}
		fx.db.SetSequencer(soleSequencer{})
		fx.db.SetUniqueConstraints(func() database.UniqueConstraints { return database.UniqueConstraints{Indexes: indexes} })
		const duplicate = `{"ID":2,"N":1}`
		fx.send(`{"ID":1,"N":1}`, duplicate, `{"ID":3,"N":3}`)
		fx.start()
		fx.wantAcked(3)
		if letters := fx.deadLetters(); len(letters) != 1 || !letters[duplicate].Dead || fx.countDocuments("users/") != 2 {
			fx.t.Errorf("dead letters = %+v, want only the duplicate, and two documents", letters)
		}
	})
}
