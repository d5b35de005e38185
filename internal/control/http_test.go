package control

import (
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
)

// A payload is read as it was written, or refused.
func TestReadKeepsPayloads(t *testing.T) {
	const refused = "refused"
	for body, want := range map[string]string{
		``:                                           "",
		`{"payload": "Zürich"} `:                     "Zürich",
		`{"payload": "\u0000\ufffd"}`:                "\x00\ufffd",
		`{"payload": "\ud83d\ude00"}`:                "😀",
		`{"payload": "\\ud83d"}`:                     `\ud83d`,
		`{"payloadBase64": "H4v/AA=="}`:              "\x1f\x8b\xff\x00",
		"{\"payload\": \"\x8b\"}":                    refused,
		`{"payload": "\udc8b"}`:                      refused, // Python's surrogateescape
		`{"payload": "\\\ud83d"}`:                    refused,
		`{"payload": "\ud83d \ude00"}`:               refused,
		`{"payload": "\ude00\ud83d"}`:                refused,
		`{"payloadBase64": "not base 64"}`:           refused,
		`{"payload": "", "payloadBase64": "YQ=="}`:   refused,
		`{"payload": "a", "payloadBase64": ""}`:      refused,
		`{"payload": "a"}{"payload": "b"}`:           refused,
		`{"payload": null, "payloadBase64": "YQ=="}`: "a",
		`{"payload": [97]}`:                          refused,
		`{"payloads": "a"}`:                          refused,
	} {
		got := refused
		r, err := read[Reply](httptest.NewRequest("POST", "/", strings.NewReader(body)), &share{of: new(budget)})
		if err == nil {
			got = string(r.Bytes())
		}
		if got != want || err != nil && statusOf(err) != 400 {
			t.Errorf("%s: %q, %v; want %q", body, got, err, want)
		}
	}
}

// Any bytes survive the way through JSON.
func TestPayloadsSurviveJSON(t *testing.T) {
	for _, payload := range []string{"", "text", "\x1f\x8b\xff\x00", "\ufffd", `\ufffd`, "\xed\xa0\x80", "<\u2028>"} {
		body, err := json.Marshal(Broadcast{Payload: NewPayload([]byte(payload))})
		var got Broadcast
		if err != nil || Replaced(body) || decode(body, &got) != nil || string(got.Bytes()) != payload || got.Len() != len(payload) {
			t.Errorf("%q became %s, and then %q", payload, body, got.Bytes())
		}
	}
}

func TestReplaced(t *testing.T) {
	for text, want := range map[string]bool{"\xff": true, "\\\xff": true, "<\xff": true, "\ufffd": false, `\ufffd`: false, "<": false} {
		if value, _ := json.Marshal(text); Replaced(value) != want {
			t.Errorf("%s: want %v", value, want)
		}
	}
}

func TestJSONHasNoControlCharacters(t *testing.T) {
	const text = "ü\x1b\x7f\u0085\u009b\\\u202e\u2066\u2028😀"
	response, lines, encoded := httptest.NewRecorder(), httptest.NewRecorder(), new(strings.Builder)
	Respond(response, text, nil)
	NewLines(lines).Write(text)
	_ = NewEncoder(encoded).Encode(text)
	for _, line := range []string{response.Body.String(), lines.Body.String(), encoded.String()} {
		var got string
		if json.Unmarshal([]byte(line), &got) != nil || got != text || !Printable(strings.TrimSuffix(line, "\n")) {
			t.Errorf("%q", line)
		}
	}
}

func TestValueThatCannotBeEncodedIsAnError(t *testing.T) {
	w := httptest.NewRecorder()
	if Respond(w, Member{}, nil); w.Code != 500 || !strings.HasPrefix(w.Body.String(), `{"error":`) {
		t.Error(w.Code, w.Body)
	}
}

func TestPiecesMakeTheSameLine(t *testing.T) {
	for _, unit := range []string{"x", "\xff", "😀\u202e\x00\"<ü\\"} {
		for _, times := range []int{0, 3072, 3073, 10_000} {
			r := &Received{From: "\x7f", Channel: "c", Payload: NewPayload([]byte(strings.Repeat(unit, times)))}
			whole, pieces := httptest.NewRecorder(), httptest.NewRecorder()
			if !NewLines(whole).Write(r) || !NewLines(pieces).WriteReceived(r) || whole.Body.String() != pieces.Body.String() {
				t.Errorf("%d times %q: %.200s", times, unit, pieces.Body)
			}
		}
	}
}
