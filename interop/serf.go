package interop

// Serf removes a member for good with a broadcast of its own, "force-leave
// -prune". Its members keep that for minutes, and list a process that is joined
// meanwhile as leaving for as long as it runs. Memberlist would not join that
// process, so the broadcast ends the search for it.

// serfLeave is the first byte of that broadcast.
const serfLeave = 0

// notePruned looks for the broadcast in a message of a user.
func (t *Transport) notePruned(payload []byte) {
	if name := pruned(payload); len(name) > 0 && t.host.Abandon != nil {
		t.host.Abandon(aliasOf(string(name)))
	}
}

// pruned returns the name in the broadcast, or nil for any other message.
func pruned(payload []byte) (name []byte) {
	in, prune := input{data: payload}, false
	const fields = 3
	if in.byte() != serfLeave || in.fields() != fields {
		return nil
	}
	for range fields {
		switch string(in.bytes()) {
		case "LTime":
			in.skip(0)
		case "Node":
			name = in.bytes()
		case "Prune":
			prune = in.flag()
		default:
			return nil
		}
	}
	if !prune || in.err != nil || in.at != len(payload) {
		return nil
	}
	return name
}
