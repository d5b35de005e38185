package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/swim-go/swim/internal/secret"
	"github.com/swim-go/swim/internal/textfile"
)

// maxConfigBytes is the maximum size of the file of -config.
const maxConfigBytes = 1 << 20

// readConfig calls set for each flag in a file, if path names one.
func readConfig(path string, set func(name, value string) error) error {
	if path == "" {
		return nil
	}
	file, err := textfile.Read(path, maxConfigBytes, nil)
	if err != nil {
		return fmt.Errorf("swim: -config: %w", err)
	}
	fields, err := file.Object()
	if err != nil {
		return usageError{"-config " + err.Error()}
	}
	for _, field := range fields {
		name := field.Name
		if name == "tags" { // as serf calls them
			name = "tag"
		}
		values, err := flagValues(name, field.Value)
		for _, value := range values {
			err = cmp.Or(err, set(name, value))
		}
		if err != nil {
			return usageError{"-config " + file.Errorf(field.Line, "%s: %s", field.Name, secret.Hide(err.Error())).Error()}
		}
	}
	return nil
}

// flagValues returns a JSON value as the values of a flag.
func flagValues(name string, value json.RawMessage) (texts []string, err error) {
	if name == "tag" && value[0] == '{' {
		var set map[string]string
		if json.Unmarshal(value, &set) != nil {
			return nil, errors.New("the value of a tag is not a string; write it in double quotes")
		}
		for key, value := range set {
			if strings.Contains(key, "=") {
				return nil, fmt.Errorf("the key %q has a =; choose another one", key)
			}
			texts = append(texts, key+"="+value)
		}
		return texts, nil
	}
	values := []json.RawMessage{value}
	if (name == "tag" || name == "seeds") && value[0] == '[' {
		values = nil
		err = json.Unmarshal(value, &values)
	}
	for _, value := range values {
		text, problem := scalar(value)
		texts, err = append(texts, text), cmp.Or(err, problem)
	}
	if name == "seeds" {
		texts = []string{strings.Join(texts, ",")}
	}
	return texts, err
}

// scalar returns a string, number or boolean as text.
func scalar(raw json.RawMessage) (string, error) {
	var value any
	if err := json.Unmarshal(raw, &value); err != nil {
		return "", err
	}
	switch value.(type) {
	case string, float64, bool:
		return fmt.Sprint(value), nil
	}
	return "", errors.New("the value is a list, an object or null; write a string or a number")
}
