package status

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/security"
)

const (
	// keyQuestion is the name of the question that takes one step of a
	// rotation.
	keyQuestion = "swim/keys"
	// stepTime is the maximum time for one step at all members.
	stepTime = 10 * time.Second
	// drainTime is the time between the last message with the old key and
	// its removal, so that messages under way can still be opened.
	drainTime = 2 * time.Second
)

// The steps of a rotation.
const (
	addKey     = "add"
	useKey     = "use"
	removeKeys = "remove" // all but the new one
)

// keyRequest is one step. It is always sealed with the present key, in addition
// to the Sealer of the node: it could be one that does not encrypt, or that
// still accepts messages from anyone.
type keyRequest struct {
	Step   string `json:"step"`
	ID     string `json:"id"`
	Secret string `json:"secret,omitempty"` // for addKey
}

// boundTo keeps a sealed keyRequest from being taken for another message.
var boundTo = []byte("swim keys 1")

// rotation is the state of a rotation at this member.
type rotation struct {
	mu     sync.Mutex
	sealer *security.KeyedSealer // of keyRequests
	key    security.Key          // the new one, or the zero Key
	// stored has the IDs in the key file before a step that is not saved yet.
	// The step may have removed some of those keys.
	stored []string
}

// pending returns the key of a rotation that has not ended here, or the zero
// Key. A reload that removes the key ends the rotation. r.mu is locked.
func (r *rotation) pending(keys *security.Keyring) security.Key {
	if !slices.Contains(keys.Keys(), r.key.ID()) {
		r.key = security.Key{}
	}
	return r.key
}

func (s *Status) rotatingKey() security.Key {
	s.rotation.mu.Lock()
	defer s.rotation.mu.Unlock()
	return s.rotation.pending(s.options.Keys)
}

// answerKey takes one step at this member.
func (s *Status) answerKey(_ context.Context, from swim.Member, payload []byte) ([]byte, error) {
	s.rotation.mu.Lock()
	defer s.rotation.mu.Unlock()
	plain, err := s.rotation.sealer.Open(nil, payload, boundTo)
	if err != nil {
		return nil, fmt.Errorf("the key of the question is unknown here: %w", err)
	}
	var request keyRequest
	if err := json.Unmarshal(plain, &request); err != nil {
		return nil, errors.New("invalid question") // the error could show a part of the secret
	}
	before := s.options.Keys.Keys()
	err = s.takeAndSaveStep(request)
	s.logKeys(request.Step, from.Name, before, err)
	return nil, err
}

func (s *Status) takeAndSaveStep(r keyRequest) error {
	if err := s.checkKeyFile(r); err != nil {
		return err
	}
	if err := s.takeStep(r); err != nil {
		return err
	}
	if s.options.KeyFile != "" {
		if err := s.options.Keys.Save(s.options.KeyFile); err != nil {
			return fmt.Errorf("the new keys would be lost at the next restart: %w", err)
		}
	}
	s.rotation.stored = nil
	return nil
}

// logKeys logs a step with the IDs of the keys before and after it, the primary
// first.
func (s *Status) logKeys(step, by string, before []string, err error) {
	node.Of(s.node).LogKeys(err, "step", step, "by", by,
		"keys", strings.Join(s.options.Keys.Keys(), ","), "before", strings.Join(before, ","))
}

// checkKeyFile returns an error if a step would overwrite a change of the key file
// that is not loaded yet, such as the new key after a leak.
func (s *Status) checkKeyFile(r keyRequest) error {
	if info, err := os.Stat(s.options.KeyFile); err != nil || info.Size() == 0 {
		return nil // nothing can be lost
	}
	stored, err := security.LoadKeyring(s.options.KeyFile)
	if err != nil {
		return err
	}
	added, _ := security.ParseKey(r.Secret) // a member that shares the file may have saved it
	known := slices.Concat(s.options.Keys.Keys(), s.rotation.stored, []string{added.ID()})
	for _, id := range stored.Keys() {
		if !slices.Contains(known, id) {
			return fmt.Errorf("its key file has the key %s, which is not loaded; run swim keys reload there, or remove it", id)
		}
	}
	s.rotation.stored = stored.Keys()
	return nil
}

// takeStep changes the keys. A step that was taken before is taken again
// without effect.
func (s *Status) takeStep(r keyRequest) error {
	keys := s.options.Keys
	if id := s.rotation.pending(keys).ID(); r.Step != addKey && id != "" && id != r.ID {
		return fmt.Errorf("another rotation, to key %s, has begun here", id)
	}
	switch r.Step {
	case addKey:
		key, err := security.ParseKey(r.Secret)
		if err != nil {
			return err
		}
		if err := keys.Add(key); err != nil {
			return err
		}
		s.rotation.key = key
		return nil
	case useKey:
		return keys.Use(r.ID)
	case removeKeys:
		if ids := keys.Keys(); len(ids) == 0 || ids[0] != r.ID {
			return fmt.Errorf("key %s is not in use here", r.ID)
		}
		for _, id := range keys.Keys()[1:] {
			if err := keys.Remove(id); err != nil {
				return err
			}
		}
		s.rotation.key = security.Key{}
		return nil
	}
	return fmt.Errorf("unknown step %q", r.Step)
}

var errNoKeys = errors.New("swim: this node has no keys; start it with a key file")

func (s *Status) serveKeys(ctx context.Context, request *control.Keys, w http.ResponseWriter) error {
	switch {
	case s.options.Keys == nil, request.Do == "reload" && s.options.KeyFile == "":
		return errNoKeys
	case request.Do == "reload":
		before := s.options.Keys.Keys()
		err := s.options.Keys.Reload(s.options.KeyFile)
		if s.logKeys("reload", s.node.Local().Name, before, err); err == nil {
			control.NewLines(w).Write(control.KeyStep{Step: "reload", Key: s.options.Keys.Keys()[0], Members: 1})
		}
		return err
	case s.queries == nil:
		return errNoQueries
	}
	out := control.NewLines(w)
	report := func(p control.KeyStep) { out.Write(p) }
	if err := s.rotate(ctx, request.Without, report); err != nil {
		out.Write(control.KeyStep{Error: err.Error()})
	}
	return nil
}
