// Package unwrap sees through the wrappers of layers and streams. A struct that
// embeds an interface has only the methods of that interface, so it hides the
// optional methods of the value in it.
//
// In all functions, L is the interface of the kind of layer, such as net.Conn.
package unwrap

import (
	"iter"
	"net"
	"reflect"
	"runtime"
	"strings"
)

// maxLayers is the maximum number of layers that a search visits. It ends the
// search in a wrapper that leads back to itself.
const maxLayers = 32

type unwrapper interface{ Unwrap() any }

// Chain yields a layer and those that it wraps, the outermost first. A layer
// wraps the result of its method Unwrap() any, or else the only L that it
// embeds.
func Chain[L any](layer L) iter.Seq[L] {
	return func(yield func(L) bool) {
		l, ok := as[L](layer)
		for range maxLayers {
			if !ok || !yield(l) {
				return
			}
			l, ok = inner(l)
		}
	}
}

// Find returns the outermost layer of the chain that is a T.
func Find[T, L any](layer L) (T, bool) {
	for l := range Chain(layer) {
		if t, ok := any(l).(T); ok {
			return t, true
		}
	}
	return *new(T), false
}

// FindOfPackets is like Find, for facts that relax the checks of packets. It
// does not look into a layer with two sources of packets, unless that has a
// method Unwrap: the embedded one may carry only the streams.
func FindOfPackets[T, L any](layer L) (T, bool) {
	for l := range Chain(layer) {
		if t, ok := any(l).(T); ok {
			return t, true
		}
		if Mixes(l) {
			break
		}
	}
	return *new(T), false
}

// Mixes reports whether a layer has two sources of packets, and no method Unwrap.
func Mixes[L any](layer L) bool {
	_, told := any(layer).(unwrapper)
	return !told && packetSources(layer) > 1
}

// packetSources returns the number of fields that packets can be read from.
func packetSources(layer any) (n int) {
	type reader interface {
		ReadPacket([]byte) (int, string, error)
	}
	if v := reflect.Indirect(reflect.ValueOf(layer)); v.Kind() == reflect.Struct {
		for f := range v.Type().Fields() {
			if implements[reader](f.Type) || implements[net.PacketConn](f.Type) {
				n++
			}
		}
	}
	return n
}

// Held yields the layers of the chain, and those in any of their fields. Such a
// field may serve another purpose than to be wrapped, so it must not relax a
// check. A method Unwrap ends the guessing.
func Held[L any](layer L) iter.Seq[L] {
	return func(yield func(L) bool) {
		queue := []L{layer}
		for i := 0; i < min(len(queue), maxLayers); i++ {
			l, ok := as[L](queue[i])
			if !ok {
				continue
			}
			if !yield(l) {
				return
			}
			if _, tells := any(l).(unwrapper); !tells {
				queue = append(queue, fields[L](l, func(f reflect.StructField) bool {
					return implements[L](f.Type) || f.Type.Kind() == reflect.Struct
				})...)
			} else if wrapped, ok := inner(l); ok {
				queue = append(queue, wrapped)
			}
		}
	}
}

// Holds reports whether [Held] yields a T.
func Holds[T, L any](layer L) bool {
	for l := range Held(layer) {
		if _, is := any(l).(T); is {
			return true
		}
	}
	return false
}

func inner[L any](layer L) (L, bool) {
	if u, ok := any(layer).(unwrapper); ok {
		return as[L](u.Unwrap())
	}
	embedded := fields[L](layer, func(f reflect.StructField) bool { return f.Anonymous && implements[L](f.Type) })
	if len(embedded) != 1 {
		return *new(L), false
	}
	return embedded[0], true
}

// as returns value as an L, unless it is nil.
func as[L any](value any) (L, bool) {
	l, ok := value.(L)
	v := reflect.ValueOf(value)
	return l, ok && (v.Kind() != reflect.Pointer || !v.IsNil())
}

func implements[L any](t reflect.Type) bool {
	l := reflect.TypeFor[L]()
	return l.Kind() == reflect.Interface && (t.Implements(l) || reflect.PointerTo(t).Implements(l))
}

// fields returns the values of the chosen fields that are an L, exported or
// not. It reads no other field, since the layer may be changing those. It looks
// into a chosen struct that is no L.
func fields[L any](layer any, chosen func(reflect.StructField) bool) (found []L) {
	v := reflect.Indirect(reflect.ValueOf(layer))
	if v.Kind() != reflect.Struct {
		return nil
	}
	if !v.CanAddr() {
		copied := reflect.New(v.Type()).Elem()
		copied.Set(v)
		v = copied
	}
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if !chosen(f) {
			continue
		}
		// Package reflect reveals unexported fields only by their address.
		value := reflect.NewAt(f.Type, v.Field(i).Addr().UnsafePointer())
		if k := f.Type.Kind(); k == reflect.Interface || k == reflect.Pointer {
			value = value.Elem()
		}
		if l, ok := as[L](value.Interface()); ok {
			found = append(found, l)
		} else if f.Type.Kind() == reflect.Struct {
			found = append(found, fields[L](value.Interface(), chosen)...)
		}
	}
	return found
}

// Method looks up one method of a type. It has to call MethodByName with a
// constant: otherwise the linker keeps all methods of the user's program.
type Method func(reflect.Type) (reflect.Method, bool)

// Declares reports whether a layer has a method of its own, and not from an
// embedded field.
func Declares(layer any, method Method) bool {
	t := reflect.TypeOf(layer)
	if _, ok := method(t); !ok {
		return false
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return !embeds(t, method) || written(t, t, method) || written(t, reflect.PointerTo(t), method)
}

// embeds reports whether t has an embedded field with the method.
func embeds(t reflect.Type, method Method) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	for f := range t.Fields() {
		_, ofValue := method(f.Type)
		_, ofPointer := method(reflect.PointerTo(f.Type))
		if f.Anonymous && (ofValue || ofPointer) {
			return true
		}
	}
	return false
}

// written reports whether the method of a receiver is source code of type t.
// The compiler generates the methods of embedded fields, and may inline the
// original into them; then the function has the name of the original.
func written(t, receiver reflect.Type, method Method) bool {
	m, ok := method(receiver)
	if !ok {
		return false
	}
	name := strings.NewReplacer("(*", "", ")", "", "[...]", "").Replace(runtime.FuncForPC(m.Func.Pointer()).Name())
	own, _, _ := strings.Cut(t.Name(), "[")
	return !Generated(m) && strings.HasSuffix(name, "."+own+"."+m.Name)
}

// Generated reports whether the compiler wrote a method, as it does for the
// methods of embedded fields. Go does not specify the file name that shows it,
// so .ci/run also tests this package with other compiler flags.
func Generated(m reflect.Method) bool {
	f := runtime.FuncForPC(m.Func.Pointer())
	file, _ := f.FileLine(f.Entry())
	return file == "<autogenerated>"
}
