package interop

import "testing"

func TestOnlyAPruneOfSerfNamesAMember(t *testing.T) {
	const head = "\x00\x83\xa5LTime\x05\xa4Node\xa1c\xa5Prune"
	for text, want := range map[string]string{
		head + "\xc3": "c", head + "\xc2": "", head + "\xc3x": "", head: "", "\x01" + head[1:] + "\xc3": "", "": "",
	} {
		payload := []byte(text)
		if got := pruned(payload); string(got) != want {
			t.Errorf("%q names %q", text, got)
		}
		if n := testing.AllocsPerRun(10, func() { pruned(payload) }); n > 0 {
			t.Errorf("%q takes %v allocations", text, n)
		}
	}
}
