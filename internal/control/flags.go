package control

import "context"

// flagsKey is the key of the function of WithFlags in a context.
type flagsKey struct{}

// WithFlags returns the context for the servers of an agent. It tells their
// handlers that the node is configured by flags. inFlags replaces the Go names in
// a text with those flags.
func WithFlags(ctx context.Context, inFlags func(string) string) context.Context {
	return context.WithValue(ctx, flagsKey{}, inFlags)
}

// Flags returns the function of WithFlags, or nil if the node is not an agent.
func Flags(ctx context.Context) func(string) string {
	inFlags, _ := ctx.Value(flagsKey{}).(func(string) string)
	return inFlags
}

// InFlags returns a message of the library as the users of the node need it: with
// flags for an agent, and unchanged for any other program.
func InFlags(ctx context.Context, text string) string {
	if inFlags := Flags(ctx); inFlags != nil {
		return inFlags(text)
	}
	return text
}
