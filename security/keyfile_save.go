package security

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/swim-go/swim/internal/files"
)

// Save writes the keys to a key file as UTF-8, replacing it in one step. Only the
// owner may read a new file. An existing one keeps its comments, its form as
// lines or JSON, and on Unix its owner, group and mode, as far as [LoadKeyring]
// accepts that mode. On Windows it gets the permissions of its folder.
//
// A file with other content than keys is kept beside the new one, under its name
// with ".saved-" and a number.
func (k *Keyring) Save(path string) error {
	if err := k.check(); err != nil {
		return err
	}
	k.mu.Lock() // one Save at a time
	defer k.mu.Unlock()
	if err := saveKeys(path, secrets(k.load())); err != nil {
		return fmt.Errorf("swim: key file: %w", err)
	}
	return nil
}

func saveKeys(path string, keys []Key) error {
	old, err := files.Read(path, maxKeyFileBytes, func(info fs.FileInfo) error { return checkRegular(path, info) })
	large := errors.Is(err, files.ErrTooLarge)
	if err != nil && !large && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	layout, err := readLayout(old)
	if err != nil || large {
		if _, err := files.SetAside(path); err != nil {
			return err
		}
	}
	text := layout.format(keys)
	if len(text) > maxKeyFileBytes {
		return fmt.Errorf("%s would have more than the limit of %d bytes; shorten its comments", path, maxKeyFileBytes)
	}
	return files.Write(path, text)
}

// keyLayout is all of a key file that has to stay when its keys change.
type keyLayout struct {
	json       bool
	head, tail string // the lines before the first key, and after the last
	notes      []keyNote
}

// keyNote has the comments of a key. They move with it.
type keyNote struct {
	key           Key
	above, beside string
}

func readLayout(file files.File) (keyLayout, error) {
	items, err := file.List()
	if err != nil {
		return keyLayout{}, err
	}
	l, lines := keyLayout{json: file.IsJSON()}, ""
	for _, item := range items {
		if item.Value == "" {
			lines += item.Comment + "\n"
			continue
		}
		key, err := ParseKey(item.Value)
		if err != nil {
			return keyLayout{}, err
		}
		if len(l.notes) == 0 {
			l.head, lines = lines, ""
		}
		l.notes, lines = append(l.notes, keyNote{key, lines, item.Comment}), ""
	}
	if l.tail = lines; len(l.notes) == 0 {
		l.head, l.tail = lines, ""
	}
	return l, nil
}

// format returns the file with the given keys.
func (l keyLayout) format(keys []Key) []byte {
	if l.json {
		var list []string
		for _, key := range keys {
			list = append(list, key.Secret())
		}
		return append(must(json.MarshalIndent(list, "", "  ")), '\n')
	}
	text, notes := []byte(l.head), slices.Clone(l.notes)
	for _, key := range keys {
		var note keyNote
		if i := slices.IndexFunc(notes, func(n keyNote) bool { return n.key == key }); i >= 0 {
			note = notes[i]
			notes = slices.Delete(notes, i, i+1)
		}
		text = fmt.Appendf(text, "%s%s %s\n", note.above, key.Secret(), cmp.Or(note.beside, "# "+key.ID()))
	}
	for _, note := range notes {
		text = append(text, note.above...)
		if note.beside != "" && note.beside != "# "+note.key.ID() {
			text = fmt.Appendf(text, "# removed key %s %s\n", note.key.ID(), note.beside)
		}
	}
	return append(text, l.tail...)
}
