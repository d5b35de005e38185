package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/swim-go/swim/internal/files"
	"github.com/swim-go/swim/internal/files/secret"
)

// maxConfigBytes is the maximum size of the file of -config.
const maxConfigBytes = 1 << 20

// readConfig returns the settings in a file, if path names one.
func (o *sources) readConfig(path string) (all []setting, err error) {
	if path == "" {
		return nil, nil
	}
	file, err := files.Read(path, maxConfigBytes, nil)
	if err != nil {
		return nil, fmt.Errorf("swim: -config: %w", err)
	}
	fields, err := file.Object()
	if err != nil {
		return nil, usageError{"-config " + err.Error()}
	}
	for _, field := range fields {
		if o.values[field.Name] == nil && field.Name != "tags" {
			similar := suggest("", similarFlags(field.Name, slices.Sorted(maps.Keys(o.values))))
			return nil, configError(path, field.Line, field.Name, fmt.Errorf("there is no flag %q; %ssee swim agent -h", field.Name, similar))
		}
		if _, err := settingsOf(field); err != nil {
			return nil, configError(path, field.Line, field.Name, err)
		}
	}
	// An invalid field does no harm if a later one has its name.
	fields, _ = file.Fields()
	for _, field := range fields {
		if settings, err := settingsOf(field); err == nil {
			all = append(all, settings...)
		}
	}
	return all, nil
}

func configError(path string, line int, name string, err error) error {
	return usageError{fmt.Sprintf("-config %s:%d: %s", path, line, secret.Hide(name+": "+err.Error()))}
}

// settingsOf returns the values in a field of the file.
func settingsOf(field files.Field) (settings []setting, err error) {
	s, values := setting{name: field.Name, line: field.Line}, []json.RawMessage{field.Value}
	if s.name == "tags" { // as serf calls them
		s.name = "tag"
	}
	switch {
	case field.Value[0] == '{' && s.name == "tag":
		return tagsOf(field)
	case field.Value[0] == '[' && (s.name == "tag" || s.slot() == ""), field.Value[0] == 'n' && s.name == "seeds":
		values = nil
		if err := json.Unmarshal(field.Value, &values); err != nil {
			return nil, err
		}
		if len(values) == 0 && s.name == "http-hosts" {
			return nil, errors.New("the list is empty; name a host, or remove the field to answer any")
		}
	}
	for _, value := range values {
		if s.value, s.bare, err = scalar(value); err != nil {
			return nil, err
		}
		settings = append(settings, s)
	}
	return settings, nil
}

// tagsOf returns the tags in a field that has an object.
func tagsOf(field files.Field) (settings []setting, err error) {
	pairs, err := files.File{Text: string(field.Value)}.Fields()
	if err != nil {
		return nil, err
	}
	var decoded strings.Builder
	for _, pair := range pairs {
		var value string
		if pair.Value[0] != '"' || json.Unmarshal(pair.Value, &value) != nil {
			return nil, fmt.Errorf("the value of the tag %q is not a string; write it in double quotes", pair.Name)
		}
		if strings.Contains(pair.Name, "=") {
			return nil, fmt.Errorf("the key %q has a =; choose another one", pair.Name)
		}
		settings = append(settings, setting{name: "tag", value: pair.Name + "=" + value, line: field.Line + pair.Line - 1})
		decoded.WriteString(pair.Name + value)
	}
	return settings, checkEscapes(field.Value, decoded.String())
}

// scalar returns the content of a string, or a number or boolean as it is
// written.
func scalar(raw json.RawMessage) (text string, bare bool, err error) {
	switch raw[0] {
	case '"':
		if err := json.Unmarshal(raw, &text); err != nil {
			return "", false, err
		}
		return text, false, checkEscapes(raw, text)
	case '[', '{', 'n':
		return "", false, errors.New("the value is a list, an object or null; write a string or a number, or remove the field")
	}
	return string(raw), true, nil
}

// checkEscapes returns an error if package json has replaced a part of raw in
// decoded, as it does with half of a surrogate pair.
func checkEscapes(raw json.RawMessage, decoded string) error {
	written := strings.ToLower(string(raw))
	if strings.Count(decoded, "\ufffd") > strings.Count(written, "\ufffd")+strings.Count(written, `\ufffd`) {
		return errors.New(`an escape from \ud800 to \udfff is half of a character; write the character itself`)
	}
	return nil
}

// setFromFile sets a flag to a value of the file.
func (o *options) setFromFile(s setting) error {
	value := o.values[s.name]
	if s.bare && !isSwitch(value) {
		const exact = 1 << 53 // larger numbers are rounded
		number, err := strconv.ParseFloat(s.value, 64)
		switch value.(type) {
		case *integer, *count:
			if err == nil && number == math.Trunc(number) && math.Abs(number) < exact {
				s.value = strconv.FormatInt(int64(number), 10) // 2.0 and 1e3 are whole numbers
			}
		case *duration, *optionalDuration: // its error asks for the unit
		default:
			o.reviewBareText(s)
		}
	}
	if err := value.Set(s.value); err != nil {
		return fmt.Errorf("invalid value %q: %w", s.value, err)
	}
	o.review(s)
	return nil
}

// reviewBareText warns of a number or boolean for a flag that takes text.
func (o *options) reviewBareText(s setting) {
	number, err := strconv.ParseFloat(s.value, 64)
	remedy := "write it in double quotes"
	switch {
	case s.value == "true" || s.value == "false":
		remedy = fmt.Sprintf("the flag is no switch, so its value is the text %q; remove the field, or %s", s.value, remedy)
	case err == nil && fmt.Sprint(number) != s.value:
		// Members of the first release have the other name for the cluster.
		remedy += fmt.Sprintf(`; agents of the first release read %s as "%v", so write %q: "%[2]v" to keep their value; see CHANGELOG.md`,
			s.value, number, s.name)
	}
	o.warn(s.name, "a setting is no string: it is taken as it is written", remedy)
}
