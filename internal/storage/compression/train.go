package compression

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// Train trains a dictionary for each name that has enough samples, and returns how many of them
// beat the current dictionary. The next session that uses such a name registers the new one. Train
// is called in the background, unless Options.ManualTraining is set.
//
// It returns errors from storage, from writing the copies, and from the Sealer. The affected name
// keeps its dictionary and is retried later.
func (s *Service) Train() (int, error) {
	s.trainMu.Lock()
	defer s.trainMu.Unlock()
	trained := 0
	var errs error
	for _, name := range s.dueNames() {
		result, err := s.trainName(name)
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("train a dictionary for %q: %w", name, err))
		}
		if result == improved {
			trained++
		}
		s.finishTraining(name, result)
	}
	return trained, errs
}

// trainOutcome is the result of one training.
type trainOutcome uint8

const (
	postponed    trainOutcome = iota // the registry is full, or an error occurred
	noGain                           // no better than the current dictionary
	tooFewValues                     // a compact name is not worth a dictionary yet
	improved                         // ready to be registered
)

// dueNames returns the sorted names that have enough samples.
func (s *Service) dueNames() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var due []string
	for name, m := range s.monitors {
		if m.isTrainingDue(&s.opts) && s.candidates[name] == nil {
			due = append(due, name)
		}
	}
	slices.Sort(due)
	return due
}

// trainName trains a dictionary to replace the current one of name.
func (s *Service) trainName(name string) (outcome trainOutcome, err error) {
	sampled := s.takeSamples(name)
	defer func() { sampled.wipe() }()
	if zdict.IsCompactName(name) {
		if sampled, err = s.sampleStored(name); err != nil {
			return postponed, err
		}
		if sampled.seen == 0 {
			return tooFewValues, nil
		}
	}
	current, hasCapacity, err := s.committedDictionary(name)
	if err != nil || !hasCapacity {
		return postponed, err
	}
	c, err := s.trainCandidate(name, sampled, current)
	if err == nil && c == nil {
		return noGain, nil
	}
	if err == nil {
		err = s.saveCandidate(c)
	}
	if err != nil {
		return postponed, err
	}
	return improved, nil
}

// trainCandidate trains a dictionary for name on the samples. It returns nil unless that beats the
// current dictionary by the margin that acceptPercentMax sets.
func (s *Service) trainCandidate(name string, sampled reservoir, current *zdict.Dictionary) (*candidate, error) {
	train := zdict.Train
	if zdict.IsCompactName(name) {
		train = zdict.TrainCompact
	}
	id := s.allocateID()
	result, err := train(id, sampled.items, current)
	if _, untrainable := errors.AsType[*zdict.UntrainableError](err); untrainable {
		return nil, nil // nothing to gain, which is not a failure
	}
	if err != nil || result.StoredBytes*100 > result.CurrentBytes*acceptPercentMax {
		return nil, err
	}
	if zdict.IsCompactName(name) && s.opts.AllowCompact != nil {
		if err := s.opts.AllowCompact(); err != nil {
			return nil, err
		}
	}
	c := &candidate{dictionary: zdict.Dictionary{
		ID: id, Name: name, Trained: s.opts.Now().UTC(), Samples: uint32(result.Samples), Ratio: result.Ratio(), Bytes: result.Bytes,
	}}
	if current != nil {
		c.predecessorID = current.ID
	}
	c.decoder, err = zdict.NewDecoder(&c.dictionary, s.decoderOptions())
	return c, err
}

// takeSamples takes the samples from name's monitor, and shuffles them. The name collects no more
// samples until finishTraining is called.
func (s *Service) takeSamples(name string) reservoir {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.monitors[name]
	if m == nil {
		return reservoir{} // the service was closed in the meantime
	}
	sampled := m.samples
	sampled.shuffle(rand.NewPCG(s.opts.Rand.Uint64(), s.opts.Rand.Uint64()))
	m.collecting, m.samples, m.training = false, reservoir{}, true
	return sampled
}

// finishTraining lets name collect samples again, after a backoff if the training produced no
// dictionary.
func (s *Service) finishTraining(name string, result trainOutcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if result != tooFewValues {
		s.counts.trainings++
	}
	m := s.monitors[name]
	if m == nil {
		return // the service was closed in the meantime
	}
	m.training = false
	switch result {
	case noGain:
		s.counts.noGain++
		m.recordNoGain(s.opts.TrainAfterValues)
	case postponed:
		s.counts.postponed++
		m.postpone(s.opts.TrainAfterValues)
	case tooFewValues:
		m.backoffValues = uint64(s.opts.TrainAfterValues) / backoffFactor
	case improved:
	}
}

// committedDictionary returns name's current dictionary as of the last commit, or nil if it has
// none, and reports whether the registry has capacity for another.
func (s *Service) committedDictionary(name string) (current *zdict.Dictionary, hasCapacity bool, err error) {
	err = s.opts.Env.View(func(tx *storage.ReadTx) error {
		id, err := loadCurrentID(tx, name)
		if err != nil {
			return err
		}
		unused, err := listUnused(tx)
		if err != nil {
			return err
		}
		total, withName := 0, 0
		for d, err := range registeredDictionaries(tx) {
			if err != nil {
				return err
			}
			if slices.Contains(unused, d.ID) { // it will be dropped when the new one is registered
				continue
			}
			total++
			if d.Name == name {
				withName++
			}
			if d.ID == id {
				d.Bytes = slices.Clone(d.Bytes)
				current = &d
			}
		}
		hasCapacity = withName < dictionariesPerNameMax && total < dictionariesMax &&
			(total < compactDictionariesMax || !zdict.IsCompactName(name))
		return nil
	})
	return current, hasCapacity, err
}

// allocateID returns a dictionary ID that has never been used.
func (s *Service) allocateID() uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := s.nextID
	invariant.Assert(id < math.MaxUint32, "dictionary IDs are exhausted")
	s.nextID++
	return id
}

// saveCandidate durably adds c to the copies, and only then offers it for registration.
func (s *Service) saveCandidate(c *candidate) error {
	if err := s.writeCopies(&c.dictionary); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.candidates[c.dictionary.Name] = c
	return nil
}
