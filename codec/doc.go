// Package codec encodes messages. [Msgpack] is the default codec. Package
// [github.com/swim-go/swim/codec/gomsgpack] has one for the same format that is
// built on hashicorp/go-msgpack.
//
// # Format
//
// A message is one MessagePack value: an array whose fields are identified by
// their position.
//
//	message = [kind uint8, seq uint32,
//	           sender name str, sender epoch uint64, sender incarnation uint32,
//	           target str, cursor uint32, updates array of update, payload bin,
//	           digest uint, broadcasts array of broadcast]
//
//	update  = [name str, addr str, meta bin,
//	           epoch uint64, incarnation uint32, state uint8,
//	           from str, age uint32, token bin, cause uint8]
//
//	broadcast = [origin str, epoch uint64, seq uint64, channel str, key bin,
//	             size uint32, payload bin]
//
// Each value has its shortest form, and the fields of a message or an update end
// with the last one that is not zero. So a message has only one encoding. Any
// MessagePack library can parse it. One that maps arrays to structs has to accept
// arrays that are shorter or longer than the struct: hashicorp/go-msgpack does,
// but not all do. Decode also reads arrays with all fields, as such libraries
// write them.
//
// # Versions
//
// A cluster can have nodes of several versions, because Decode accepts more
// than Append writes:
//
//   - It skips fields that a later version has added at the end of a message,
//     an update or a broadcast, whatever their type.
//   - Fields that are missing at the end are zero. A message needs at least its
//     first five, an update its first six and a broadcast its first seven.
//   - Integers may have any width, signed or not. str and bin are
//     interchangeable. nil stands for an empty str, bin or array, because some
//     libraries write it for an empty slice.
//   - Kinds and states up to 255 are accepted, even if this version does not
//     know them. The node decides whether to use the message.
//
// A new field must therefore come last, its zero value must mean the same as a
// missing field, and the fields before it must never change.
//
// Nodes may send messages compressed; see Config.Compression of package swim.
package codec
